/** Finds the process that listens on a port of this machine, from /proc. */
import { readdir, readFile, readlink } from 'node:fs/promises';
import { basename } from 'node:path';

export type PortProtocol = 'tcp' | 'udp';

export interface PortHolder {
  program: string;
  pid: number;
}

/** States in /proc/net: a TCP socket that listens, a UDP socket that is bound. */
const HOLDING = { tcp: '0A', udp: '07' } as const;

/**
 * Returns null if the port is free, or if its process is not visible because it belongs to another user or
 * runs outside our container.
 */
async function portHolder(protocol: PortProtocol, port: number): Promise<PortHolder | null> {
  const tables = await Promise.all([protocol, `${protocol}6`].map(readTable));
  const sockets = new Set(
    tables
      .flat()
      .filter(({ port: bound, state }) => bound === port && state === HOLDING[protocol])
      .map(({ inode }) => `socket:[${inode}]`),
  );
  if (sockets.size === 0) return null;
  const pids = (await readdir('/proc')).filter((name) => /^\d+$/.test(name));
  for (const pid of pids) {
    if (!(await hasOneOf(pid, sockets))) continue;
    return { program: await programOf(pid), pid: Number(pid) };
  }
  return null;
}

/** Names the holder in a message: `nginx (process 712)`. */
export async function portHolderText(protocol: PortProtocol, port: number): Promise<string> {
  const holder = await portHolder(protocol, port).catch(() => null);
  return holder ? `${holder.program} (process ${holder.pid})` : 'another program';
}

/** Names the program of a process, and for interpreters the script too. */
async function programOf(pid: string): Promise<string> {
  const words = (await readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '')).split('\0');
  if (words.some((word) => /(^|\/)agent\/main\.[jt]s$/.test(word))) return 'another shoal agent';
  const [program = '', script = ''] = words.filter((word) => word !== '--').map((word) => basename(word));
  return /^(node|python[\d.]*|ruby|perl|java)$/.test(program) ? `${program} ${script}`.trim() : program;
}

async function readTable(name: string): Promise<{ port: number; state: string; inode: string }[]> {
  const text = await readFile(`/proc/net/${name}`, 'utf8').catch(() => '');
  return text
    .split('\n')
    .slice(1)
    .map((line) => line.trim().split(/\s+/))
    .map(([, local = '', , state = '', , , , , , inode = '']) => ({
      port: Number.parseInt(local.split(':')[1] ?? '', 16),
      state,
      inode,
    }));
}

async function hasOneOf(pid: string, sockets: ReadonlySet<string>): Promise<boolean> {
  const folder = `/proc/${pid}/fd`;
  const open = await readdir(folder).catch(() => []);
  const links = await Promise.all(open.map((fd) => readlink(`${folder}/${fd}`).catch(() => '')));
  return links.some((link) => sockets.has(link));
}
