/** Finds the process that listens on a port of this machine, from /proc. */
import { readdir, readFile, readlink } from 'node:fs/promises';
import { basename } from 'node:path';

export type PortProtocol = 'tcp' | 'udp';

/** States in /proc/net: a TCP socket that listens, a UDP socket that is bound. */
const HOLDING = { tcp: '0A', udp: '07' } as const;

export const OWN_AGENT_TEXT = "this host's shoal agent";

export interface PortSocket {
  /** absent for IPv6; `0.0.0.0` for all addresses, also those of IPv6 */
  address: string | undefined;
  /** as /proc shows it among the files of a process */
  link: string;
  isOwn: boolean;
}

/** Lists the sockets that hold a port. */
export async function socketsAt(protocol: PortProtocol, port: number): Promise<PortSocket[]> {
  const tables = await Promise.all([protocol, `${protocol}6`].map(readTable));
  const holding = tables.flat().filter((one) => one.port === port && one.state === HOLDING[protocol]);
  const own = holding.length > 0 ? await openFilesOf('self') : [];
  return holding.map(({ address, link }) => ({ address, link, isOwn: own.includes(link) }));
}

/**
 * Names the holder in a message: `nginx (process 712)`. A process is not visible if it belongs to another
 * user or runs outside our container. `isBlocking` picks the sockets that are in the way.
 */
export async function portHolderText(
  protocol: PortProtocol,
  port: number,
  isBlocking: (socket: PortSocket) => boolean = () => true,
): Promise<string> {
  const sockets = (await socketsAt(protocol, port)).filter(isBlocking);
  if (sockets.length === 0) return 'another program';
  const foreign = sockets.filter(({ isOwn }) => !isOwn).map(({ link }) => link);
  if (foreign.length === 0) return `${await programOf(String(process.pid))} (process ${process.pid})`;
  const pids = (await readdir('/proc').catch(() => [])).filter((name) => /^\d+$/.test(name));
  for (const pid of pids)
    if ((await openFilesOf(pid)).some((link) => foreign.includes(link)))
      return `${await programOf(pid)} (process ${pid})`;
  return 'another program';
}

/** Names the program of a process, and for interpreters the script too. */
async function programOf(pid: string): Promise<string> {
  const words = (await readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '')).split('\0');
  if (words.some((word) => /(^|\/)agent\/main\.[jt]s$/.test(word)))
    return Number(pid) === process.pid ? OWN_AGENT_TEXT : 'another shoal agent';
  const [program = '', script = ''] = words.filter((word) => word !== '--').map((word) => basename(word));
  return /^(node|python[\d.]*|ruby|perl|java)$/.test(program) ? `${program} ${script}`.trim() : program;
}

async function readTable(name: string) {
  const text = await readFile(`/proc/net/${name}`, 'utf8').catch(() => '');
  return text
    .split('\n')
    .slice(1)
    .map((line) => line.trim().split(/\s+/))
    .map(([, local = '', , state = '', , , , , , inode = '']) => {
      const [address = '', port = ''] = local.split(':');
      return { address: ipv4Of(address), port: Number.parseInt(port, 16), state, link: `socket:[${inode}]` };
    });
}

/** On x64 and arm64, /proc/net shows the bytes of an address in reverse. */
function ipv4Of(hex: string): string | undefined {
  if (/^0+$/.test(hex)) return '0.0.0.0';
  return hex.length === 8 ? Buffer.from(hex, 'hex').reverse().join('.') : undefined;
}

async function openFilesOf(pid: string): Promise<string[]> {
  const folder = `/proc/${pid}/fd`;
  const open = await readdir(folder).catch(() => []);
  return Promise.all(open.map((fd) => readlink(`${folder}/${fd}`).catch(() => '')));
}
