/**
 * Chooses the flags of a host's agent: those that it has and those that are given. Finds its address behind
 * NAT.
 */
import { spawnSync } from 'node:child_process';
import { lookup } from 'node:dns/promises';
import { isIPv4 } from 'node:net';
import { fileURLToPath } from 'node:url';
import { UsageError } from '../../base/failure.ts';
import { agentProgram } from '../../base/process/agent-process.ts';
import type { SshAddress } from '../../connection/ssh/address.ts';
import { settingsOf } from '../../connection/ssh/sharing.ts';
import type { Facts } from './facts.ts';

export interface FlagOptions {
  advertise?: string;
  name?: string;
  label?: string[];
}

/** exit code of the agent for a wrong flag */
const WRONG_FLAG = 2;

/** Joins each flag with its value: `--name h1` and `--name=h1` both give `['--name', 'h1']`. */
function pairsOf(flags: readonly string[]): string[][] {
  const pairs: string[][] = [];
  for (const word of flags)
    if (word.startsWith('--') || pairs.length === 0)
      pairs.push(/^(--[^=]+)=(.*)$/.exec(word)?.slice(1) ?? [word]);
    else pairs.at(-1)?.push(word);
  return pairs;
}

export const flagValue = (flag: string, flags: readonly string[]): string | undefined =>
  pairsOf(flags).findLast(([name]) => name === flag)?.[1];

export const labelsIn = (flags: readonly string[]): [key: string, value: string][] =>
  pairsOf(flags).flatMap(([name, label = '']): [string, string][] => {
    const equals = label.indexOf('=');
    return name === '--label' && equals > 0 ? [[label.slice(0, equals), label.slice(equals + 1)]] : [];
  });

/** True if the flag is among `flags` or the host's variables. A config file may set any flag. */
export const isSet = (flag: string, flags: readonly string[], { variables }: Facts): boolean =>
  [flag, '--config'].some((name) => variables.includes(name) || flagValue(name, flags) !== undefined);

/** Returns the agent's flags of a command line. Throws UsageError, so that a wrong one reaches no host. */
export function readFlags({ advertise, name, label = [] }: FlagOptions, more: readonly string[]): string[] {
  if (advertise !== undefined && !isIPv4(advertise))
    throw new UsageError(`--advertise ${advertise}: use an IPv4 address without a port`);
  if (name !== undefined && !/^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/i.test(name))
    throw new UsageError(`--name ${name}: use letters, digits and -, at most 63 characters`);
  const wrongLabel = label.find((text) => text.indexOf('=') < 1);
  if (wrongLabel !== undefined) throw new UsageError(`--label ${wrongLabel}: write KEY=VALUE`);
  if (more[0]?.startsWith('--') === false)
    throw new UsageError(`'${more[0]}' is not a flag of the agent: add one host at a time`);
  const flags = [
    ...(advertise === undefined ? [] : ['--advertise', advertise]),
    ...(name === undefined ? [] : ['--name', name]),
    ...label.flatMap((text) => ['--label', text]),
    ...more,
  ];
  const odd = flags.find((word) => !/^[\w@%+=:,./-]+$/.test(word));
  if (odd !== undefined)
    throw new UsageError(
      `'${odd}' has a space or a special character: set it in /etc/default/shoal, or with \`shoal host label\``,
    );
  if (more.length > 0) checkByAgent(more);
  return flags;
}

function checkByAgent(flags: readonly string[]): void {
  const agent = agentProgram(fileURLToPath(new URL('../../..', import.meta.url)));
  const { status, stderr } = spawnSync(process.execPath, [agent, '--help', ...flags], { encoding: 'utf8' });
  if (status === WRONG_FLAG)
    throw new UsageError(stderr.trim().replace(/^shoal agent: /, 'invalid agent flags: '));
}

/**
 * Given flags replace those of the same name, and labels those of the same key. Returns `present` itself if
 * nothing changes.
 */
export function mergeFlags(present: readonly string[], given: readonly string[]): readonly string[] {
  const keyOf = ([name, value = '']: string[]) =>
    name === '--label' ? `${name} ${value.split('=')[0]}` : name;
  const [old, added] = [pairsOf(present), pairsOf(given)];
  const merged = [...old.filter((pair) => !added.some((other) => keyOf(other) === keyOf(pair))), ...added];
  const textOf = (pairs: string[][]): string => pairs.map(String).toSorted().join(' ');
  return textOf(merged) === textOf(old) ? present : merged.flat();
}

/** Returns the IPv4 addresses of the machine that ssh connects to, by its configuration and DNS. */
export async function addressesOf(address: SshAddress, env: NodeJS.ProcessEnv): Promise<string[]> {
  const settings = settingsOf(address, env);
  const host = /^hostname (.+)$/m.exec(settings)?.[1] ?? address.host;
  if (isIPv4(host)) return [host];
  // A jump host resolves the name itself, perhaps to another address.
  if (/^proxy(jump|command) (?!none$)/m.test(settings)) return [];
  const found = await lookup(host, { family: 4, all: true }).catch(() => []);
  return found.map((entry) => entry.address);
}

/**
 * Returns the address that ssh has used if no device of the host has it. A tunnel from this machine does not
 * count.
 */
export const natAddress = (used: readonly string[], { addresses }: Facts): string | undefined =>
  used.some((address) => addresses.includes(address) || address.startsWith('127.')) ? undefined : used[0];
