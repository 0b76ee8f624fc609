/** Runs the programs that configure the kernel. They get whole lists on standard input, and no shell is used. */
import { type ChildProcess, type SpawnOptions, spawn } from 'node:child_process';
import { statSync } from 'node:fs';

/** Each program with the name of its package in Debian and its relatives. */
const PACKAGES = {
  ip: 'iproute2',
  bridge: 'iproute2',
  nft: 'nftables',
  iptables: 'iptables',
  'iptables-nft': 'iptables',
  'iptables-legacy': 'iptables',
  ethtool: 'ethtool',
  conntrack: 'conntrack',
  nsenter: 'util-linux',
  'firewall-cmd': 'firewalld',
  wg: 'wireguard-tools',
  'wireguard-go': 'wireguard-go',
} as const;

export type Tool = keyof typeof PACKAGES;

const DEADLINE_MS = 10_000;

/** Returns the program's output. Rejects with one line when it is missing, fails or hangs. */
export function run(tool: Tool, args: string[], input = '', options: SpawnOptions = {}): Promise<string> {
  const { promise, resolve, reject } = Promise.withResolvers<string>();
  // The streams are missing when this process has no free descriptors.
  const child: ChildProcess = spawn(tool, args, { ...options, timeout: DEADLINE_MS, killSignal: 'SIGKILL' });
  child.on('error', (error) => reject(new Error(whyNot(tool, error))));
  const printed: Record<'out' | 'err', string> = { out: '', err: '' };
  child.stdout?.setEncoding('utf8').on('data', (text: string) => {
    printed.out += text;
  });
  child.stderr?.setEncoding('utf8').on('data', (text: string) => {
    printed.err += text;
  });
  child.on('close', (code, signal) => {
    if (code === 0) resolve(printed.out);
    else
      reject(
        new Error(`${tool} ${args.join(' ')}: ${firstLine(printed.err) || `ended with ${signal ?? code}`}`),
      );
  });
  // The program may end before it has read everything. Its exit code says why.
  child.stdin?.on('error', () => undefined).end(input);
  return promise;
}

export const isInstalled = (tool: Tool): boolean =>
  (process.env['PATH'] ?? '')
    .split(':')
    .some((folder) => statSync(`${folder}/${tool}`, { throwIfNoEntry: false })?.isFile());

function whyNot(tool: Tool, error: Error): string {
  const isMissing = 'code' in error && error.code === 'ENOENT';
  return isMissing ? `${tool} is not installed: install ${PACKAGES[tool]}` : `${tool}: ${error.message}`;
}

const firstLine = (text: string): string => text.trim().split('\n')[0] ?? '';

/** Rejects with one line if a program or the right to change the kernel's networks is missing. */
export async function checkTools(): Promise<void> {
  await Promise.all([
    run('ip', ['-Version']),
    run('bridge', ['-Version']),
    run('iptables', ['--version']),
    run('nft', ['list', 'tables']).catch((error: Error) => {
      const isForbidden = /not permitted/i.test(error.message);
      throw isForbidden
        ? new Error('not allowed to change the networks of the kernel: run as root (with NET_ADMIN)')
        : error;
    }),
  ]);
}
