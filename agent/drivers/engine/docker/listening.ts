/** Reads from /proc which TCP ports a container listens on. */
import { readdirSync, readlinkSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { tryOr } from '../../../../protocol/base/failures/try-or.ts';
import type { Engine } from '../contract.ts';
import { readKernelFile } from '../counters.ts';
import { parseCgroupPaths } from './cgroup.ts';
import type { DockerApi } from './connection.ts';
import { inspectMainProcess } from './main-process.ts';
import type { DockerObserver } from './observe.ts';

const CALL_MS = 10_000;
/** A read of fewer bytes is the last one, since the kernel fills a page with whole lines for each read. */
const MIN_FULL_BYTES = 4_096 - 256;
/**
 * How long a table is reused while the number of sockets is unchanged. A program may close one socket and
 * open another.
 */
const MAX_TABLE_AGE_MS = 5_000;
/**
 * How long a table is reused while the process still holds all its sockets. That check can err: a process
 * also holds sockets that the kernel no longer counts, such as a connection that was reset.
 */
const MAX_HELD_AGE_MS = 120_000;

const LISTENER = /^ *\d+: ([\dA-F]+):([\dA-F]{4}) \S+ 0A /gm;
const CONNECTION = /^ *\d+: \S+ \S+ (?!0A)\w\w /m;
/** The address and inode of a socket. One that no process has open has inode 0. */
const SOCKET = /^ *\d+: (\w+):\w+(?: +\S+){7} +([1-9]\d*)/gm;
/** 127.0.0.11, where dockerd holds a socket for as long as the container runs. */
const DOCKER_RESOLVER = '0B00007F';
/** Looking at more open files would cost as much as reading the table. */
const MAX_FILES = 100;
/** 127.0.0.0/8, also mapped into IPv6, and ::1, in the byte order of x64 and arm64. */
const LOOPBACK = /^((0{16}FFFF0000)?.{6}7F|0{24}01000000)$/;

/** Returns the ports in tables like /proc/net/tcp that other machines can connect to, in rising order. */
export function parseListeningPorts(tables: string): number[] {
  const ports = [...tables.matchAll(LISTENER)]
    .filter(([, address = '']) => !LOOPBACK.test(address))
    .map(([, , port = '']) => Number.parseInt(port, 16));
  return [...new Set(ports)].sort((a, b) => a - b);
}

/**
 * Reads the listening sockets of a table, which come first. Each read beyond them takes milliseconds, even
 * one that only finds the end, since the kernel walks the hash table of the whole machine.
 */
async function readListeners(path: string): Promise<string> {
  const file = await open(path);
  try {
    for (let table = ''; ;) {
      const { buffer, bytesRead } = await file.read();
      const piece = buffer.toString('latin1', 0, bytesRead);
      table += piece;
      if (bytesRead < MIN_FULL_BYTES || CONNECTION.test(piece)) return table;
    }
  } finally {
    await file.close();
  }
}

/**
 * True if the table has all `count` sockets and the process still holds them, so that there can be no new
 * one.
 */
function holdsAll(folder: string, table: string, count: number): boolean {
  const sockets = [...table.matchAll(SOCKET)];
  if (sockets.length !== count) return false;
  const files = tryOr([], () => readdirSync(`${folder}/fd`)).slice(0, MAX_FILES);
  const held = files.map((file) => tryOr('', () => readlinkSync(`${folder}/fd/${file}`)));
  return sockets.every(
    ([, address, inode]) => address === DOCKER_RESOLVER || held.includes(`socket:[${inode}]`),
  );
}

/** Returns a reader of a process's TCP sockets. It uses the last table again while they are unchanged. */
export function tcpTableReader(folder: string, suffix: '' | '6'): () => Promise<string> {
  let last = { count: 0, table: '', at: performance.now() };
  return async () => {
    const counters = readKernelFile(`${folder}/net/sockstat${suffix}`);
    const count = Number(/^TCP6?: inuse (\d+)/m.exec(counters)?.[1]);
    const at = performance.now();
    if (count === last.count && at - last.at < MAX_TABLE_AGE_MS) return last.table;
    const mayBeSame = count === last.count && at - last.at < MAX_HELD_AGE_MS;
    if (mayBeSame && (count === 0 || holdsAll(folder, last.table, count))) return last.table;
    const table = count === 0 ? '' : await readListeners(`${folder}/net/tcp${suffix}`);
    last = { count, table, at };
    return table;
  };
}

export const listeningPortsReader =
  (connection: DockerApi, { mains }: DockerObserver): NonNullable<Engine['listening']> =>
  async (id, isRetry) => {
    const main = (!isRetry && mains.get(id)) || (await inspectMainProcess(connection, id, CALL_MS));
    if (main.pid === 0) throw new Error(`container ${id} is not running`);
    const folder = `/proc/${main.pid}`;
    const isVisible = parseCgroupPaths(id, readKernelFile(`${folder}/cgroup`)).size > 0;
    if (!main.hasOwnNetwork || main.hasOwnKernel || !isVisible) return null;
    const readIpv4 = tcpTableReader(folder, '');
    const readIpv6 = tcpTableReader(folder, '6');
    return async () => {
      // A kernel without IPv6 has no second table.
      const tables = await Promise.all([readIpv4(), readIpv6().catch(() => '')]);
      return parseListeningPorts(tables.join('\n'));
    };
  };
