/**
 * Runs the programs that configure the host. They get whole lists on standard input, and no shell is used.
 */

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
  sshd: 'openssh-server',
  wg: 'wireguard-tools',
  'wireguard-go': 'wireguard-go',
} as const;

export type SystemTool = keyof typeof PACKAGES;

/**
 * Long enough for a host that is busy after a reboot. If a tool times out, a starting agent continues without
 * what that tool should have set up.
 */
const TIMEOUT_MS = 40_000;

/** The program was killed at its timeout. This does not show whether the host supports what was asked. */
export class ToolTimedOut extends Error {}

/** Returns the program's output. Rejects with one line when it is missing, fails or hangs. */
export function execTool(
  tool: SystemTool,
  args: string[],
  input = '',
  options: SpawnOptions = {},
): Promise<string> {
  const { promise, resolve, reject } = Promise.withResolvers<string>();
  // The streams are missing when this process has no free descriptors.
  const child: ChildProcess = spawn(tool, args, { ...options, timeout: TIMEOUT_MS, killSignal: 'SIGKILL' });
  child.on('error', (error) => reject(new Error(whyNot(tool, error))));
  const printed: Record<'out' | 'err', string> = { out: '', err: '' };
  child.stdout?.setEncoding('utf8').on('data', (text: string) => {
    printed.out += text;
  });
  child.stderr?.setEncoding('utf8').on('data', (text: string) => {
    printed.err += text;
  });
  child.on('close', (code, signal) => {
    const command = `${tool} ${args.join(' ')}`;
    if (code === 0) resolve(printed.out);
    else if (child.killed) {
      reject(
        new ToolTimedOut(
          `${command} did not finish within ${TIMEOUT_MS / 1000} s: this host may be very busy`,
        ),
      );
    } else
      reject(new Error(`${command}: ${reasonFromStderr(printed.err) ?? `exited with ${signal ?? code}`}`));
  });
  // The program may end before it has read everything. Its exit code says why.
  child.stdin?.on('error', () => undefined).end(input);
  return promise;
}

export const isToolInstalled = (tool: SystemTool): boolean =>
  (process.env['PATH'] ?? '')
    .split(':')
    .some((folder) => statSync(`${folder}/${tool}`, { throwIfNoEntry: false })?.isFile());

function whyNot(tool: SystemTool, error: Error): string {
  const isMissing = 'code' in error && error.code === 'ENOENT';
  return isMissing ? `${tool} is not installed: install ${PACKAGES[tool]}` : `${tool}: ${error.message}`;
}

/** Returns the first line that is no mere warning, such as nft prints for each table of iptables. */
export function reasonFromStderr(said: string): string | undefined {
  const line = said
    .split('\n')
    .find((one) => one.trim() !== '' && !/^(?:# )?Warning: /.test(one))
    ?.trim();
  return /missing kernel module|Couldn't load match/.test(said)
    ? `${line ?? said.trim()} (the kernel is missing a module: on Red Hat systems install kernel-modules-extra)`
    : line;
}

/** Rejects with one line if a program or the right to change the kernel's networks is missing. */
export async function expectNetworkTools(): Promise<void> {
  await Promise.all([
    execTool('ip', ['-Version']),
    execTool('bridge', ['-Version']),
    execTool('iptables', ['--version']),
    execTool('nft', ['list', 'tables']).catch((error: Error) => {
      const isForbidden = /not permitted/i.test(error.message);
      throw isForbidden
        ? new Error("not allowed to change the kernel's network settings: run as root (with NET_ADMIN)")
        : error;
    }),
  ]);
}
