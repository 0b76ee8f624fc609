/** Reads from /proc which TCP ports a container listens on. */
import { createReadStream } from 'node:fs';
import { text } from 'node:stream/consumers';
import type { Engine } from '../contract.ts';
import { readKernelFile } from '../counters.ts';
import { groupsOf } from './cgroup.ts';
import type { Connection } from './connection.ts';

const CALL_MS = 10_000;
/** The kernel lists listening sockets first, so the connections of a busy server need not be read. */
const MAX_TABLE_BYTES = 256 * 1024;
/** A program may close one socket and open another, which leaves their number the same. */
const MAX_TABLE_AGE_MS = 5_000;

const LISTENER = /^ *\d+: ([\dA-F]+):([\dA-F]{4}) \S+ 0A /gm;
/** 127.0.0.0/8, also mapped into IPv6, and ::1, in the byte order of x64 and arm64. */
const LOOPBACK = /^((0{16}FFFF0000)?.{6}7F|0{24}01000000)$/;

interface Inspected {
  State: { Pid: number };
  HostConfig: { NetworkMode?: string; Runtime?: string };
}

/** Returns the ports in tables like /proc/net/tcp that other machines can connect to, in rising order. */
export function listeningIn(tables: string): number[] {
  const ports = [...tables.matchAll(LISTENER)]
    .filter(([, address = '']) => !LOOPBACK.test(address))
    .map(([, , port = '']) => Number.parseInt(port, 16));
  return [...new Set(ports)].sort((a, b) => a - b);
}

/**
 * Returns a reader of a process's TCP sockets. Each reading takes milliseconds, since the kernel walks the hash table
 * of the whole machine. So the last one is used again while the number of sockets is unchanged.
 */
export function tableReader(folder: string, suffix: '' | '6'): () => Promise<string> {
  let last = { count: 0, table: '', at: performance.now() };
  return async () => {
    const counters = readKernelFile(`${folder}/net/sockstat${suffix}`);
    const count = Number(/^TCP6?: inuse (\d+)/m.exec(counters)?.[1]);
    const at = performance.now();
    if (count === last.count && at - last.at < MAX_TABLE_AGE_MS) return last.table;
    const table = await text(createReadStream(`${folder}/net/tcp${suffix}`, { end: MAX_TABLE_BYTES }));
    last = { count, table, at };
    return table;
  };
}

export const dockerListening =
  (connection: Connection): NonNullable<Engine['listening']> =>
  async (id) => {
    const { State, HostConfig } = await connection.call<Inspected>(
      `show container ${id}`,
      CALL_MS,
      (docker) => docker.getContainer(id).inspect(),
    );
    if (State.Pid === 0) throw new Error(`container ${id} is not running`);
    const folder = `/proc/${State.Pid}`;
    const isShared = /^(host$|container:)/.test(HostConfig.NetworkMode ?? '');
    const hasOwnKernel = /runsc|gvisor|kata/.test(HostConfig.Runtime ?? '');
    const isVisible = groupsOf(id, readKernelFile(`${folder}/cgroup`)).size > 0;
    if (isShared || hasOwnKernel || !isVisible) return null;
    const readIpv4 = tableReader(folder, '');
    const readIpv6 = tableReader(folder, '6');
    return async () => {
      // A kernel without IPv6 has no second table.
      const tables = await Promise.all([readIpv4(), readIpv6().catch(() => '')]);
      return listeningIn(tables.join('\n'));
    };
  };
