/**
 * Reads the agent's settings from flags, SHOAL_* variables and a YAML file. Flags win over variables,
 * variables over the file.
 */

import { existsSync, readFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { hostname } from 'node:os';
import { parseArgs } from 'node:util';
import { parse as parseYaml } from 'yaml';
import { z } from 'zod';
import {
  type AddressRange,
  isPrivateRange,
  parseAddressRange,
  RANGE_PREFIX_LIMITS,
} from '../../protocol/base/addresses/range.ts';
import type { SocketAddress } from '../../protocol/base/identity.ts';
import { didYouMean } from '../../protocol/base/text/nearest.ts';
import type { Settings } from '../base/settings.ts';
import { addressToAdvertise, defaultRouteDevice } from '../base/system/address.ts';
import { VXLAN_PORT } from '../base/system/link-names.ts';
import { LINK_LOCAL_DNS, LOOPBACK_DNS } from '../drivers/dns/link-local.ts';
import { readEngineUrl } from '../drivers/engine/url.ts';
import { DISCOVERY_MULTICAST_IP } from '../drivers/mesh/multicast.ts';
import { MTU_LIMITS } from '../drivers/network/underlay.ts';

export class SettingsError extends Error {}

const USERS_DIR = '/var/lib/shoal-users';

/** Run `npm run docs` after a change. */
export const AGENT_FLAGS = {
  config: { type: 'string', help: 'YAML file with these settings', value: 'FILE' },
  'data-dir': { type: 'string', help: 'folder for the keys and state of this host', value: 'DIR' },
  'run-dir': { type: 'string', help: 'folder for run-time files; a reboot empties it', value: 'DIR' },
  'users-dir': {
    type: 'string',
    help: `home folder of the SSH account for user logins (default: ${USERS_DIR}, unless --run-dir is changed)`,
    value: 'DIR',
  },
  name: { type: 'string', help: "this host's name", value: 'NAME' },
  label: { type: 'string', multiple: true, help: 'label of this host, repeatable', value: 'K=V' },
  listen: { type: 'string', help: 'address and port for other agents, TCP and UDP', value: 'HOST:PORT' },
  advertise: { type: 'string', help: 'address other hosts reach this one at', value: 'ADDR' },
  seed: {
    type: 'string',
    multiple: true,
    help: 'DNS name of other hosts, used to find them if all their addresses change, repeatable',
    value: 'NAME[:PORT]',
  },
  'invite-file': {
    type: 'string',
    help: 'file with an invite: the agent joins that mesh by itself, and keeps trying while it is unreachable',
    value: 'FILE',
  },
  engine: {
    type: 'string',
    help: 'container engine: unix:///path, tcp://host:port, `process:` or `none`',
    value: 'URL',
  },
  socket: { type: 'string', help: 'unix socket for the command line', value: 'PATH' },
  http: {
    type: 'string',
    help: 'address to serve /healthz and /metrics on; `none` disables them',
    value: 'HOST:PORT',
  },
  dns: {
    type: 'string',
    multiple: true,
    help: `extra address to serve DNS on, besides ${LINK_LOCAL_DNS}:53 and ${LOOPBACK_DNS}:53, repeatable; \`none\` disables those two`,
    value: 'HOST:PORT',
  },
  domain: { type: 'string', help: 'DNS domain of services and hosts', value: 'NAME' },
  network: {
    type: 'string',
    help: 'overlay network between containers: vxlan, host-gw, none, or auto (vxlan if this host supports it)',
    value: 'KIND',
  },
  'network-range': { type: 'string', help: 'range of container addresses, for a new mesh', value: 'CIDR' },
  mtu: { type: 'string', help: 'MTU of the network between the hosts', value: 'BYTES' },
  rebalance: {
    type: 'string',
    help: 'whether tasks may move to and from this host to balance the load',
    value: 'on|off',
  },
  monitor: {
    type: 'string',
    help: 'how long new tasks are monitored by default, instead of 10 s for the first task and 5 s for the others',
    value: 'SECONDS',
  },
  trial: {
    type: 'string',
    help: 'how long a new version stays on trial after its deploy, instead of 10 minutes; use the same value on all hosts',
    value: 'SECONDS',
  },
  'autoscale-wait': {
    type: 'string',
    help: 'how long autoscaling waits before it removes a replica, instead of 10 minutes; it ignores new replicas for half as long. Use the same value on all hosts',
    value: 'SECONDS',
  },
  'challenge-delay': {
    type: 'string',
    help: 'extra wait between the name servers serving a DNS challenge and the CA checking it',
    value: 'SECONDS',
  },
  'log-level': { type: 'string', help: 'lowest level to log: debug, info, warn or error', value: 'LEVEL' },
  help: { type: 'boolean', help: 'show this help', value: '' },
} as const;

export const AGENT_DEFAULTS = {
  'data-dir': '/var/lib/shoal',
  'run-dir': '/run/shoal',
  listen: '0.0.0.0:7946',
  engine: 'unix:///var/run/docker.sock',
  socket: '/run/shoal/shoal.sock',
  http: '127.0.0.1:7080',
  dns: ['127.0.0.1:8653'],
  domain: 'shoal.internal',
  network: 'auto',
  rebalance: 'on',
  'challenge-delay': '15',
  'log-level': 'info',
};

type Raw = Record<string, string | string[] | undefined>;

export function agentHelpText(): string {
  const lines = Object.entries(AGENT_FLAGS).map(([name, { help, value }]) => {
    const fallback =
      name in AGENT_DEFAULTS ? ` (${String(AGENT_DEFAULTS[name as keyof typeof AGENT_DEFAULTS])})` : '';
    return `  --${`${name} ${value}`.padEnd(23)} ${help}${fallback}`;
  });
  return [
    'Usage: shoal agent [flags]',
    '',
    ...lines,
    '',
    'Each flag is also an environment variable: --data-dir is SHOAL_DATA_DIR.',
  ].join('\n');
}

/** Reads and checks all settings. Null: --help was asked for. Throws SettingsError with one line. */
export function readAgentSettings(args: string[], env: NodeJS.ProcessEnv): Settings | null {
  const flags = parseFlags(args);
  if (flags['help']) return null;
  const variables = fromEnv(env);
  const file = flags['config'] ?? variables['config'];
  const raw: Raw = {
    ...AGENT_DEFAULTS,
    ...(typeof file === 'string' ? fromFile(file) : {}),
    ...variables,
    ...flags,
  };
  return check(raw);
}

function parseFlags(args: string[]): Raw {
  try {
    return parseArgs({ args, options: AGENT_FLAGS, strict: true, allowPositionals: false }).values as Raw;
  } catch (error) {
    const why = error instanceof Error ? (error.message.split('. ')[0] ?? '') : String(error);
    const flag = /^Unknown option '(.+)'/.exec(why)?.[1];
    const known = Object.keys(AGENT_FLAGS).map((name) => `--${name}`);
    const meant = flag === undefined ? '' : didYouMean(flag, known);
    const what = flag === undefined ? why : `there is no flag ${flag}`;
    throw new SettingsError(`${what}${meant || '; `shoal agent --help` lists the flags'}`);
  }
}

/** `data-dir` -> `SHOAL_DATA_DIR` */
export const envVariableOf = (flag: string): string => `SHOAL_${flag.toUpperCase().replaceAll('-', '_')}`;

function fromEnv(env: NodeJS.ProcessEnv): Raw {
  const found: Raw = {};
  for (const [name, flag] of Object.entries(AGENT_FLAGS)) {
    const value = env[envVariableOf(name)];
    if (value === undefined || value === '' || name === 'help') continue;
    found[name] = 'multiple' in flag ? value.split(',') : value;
  }
  return found;
}

const fileShape = z.strictObject(
  Object.fromEntries(
    Object.keys(AGENT_FLAGS)
      .filter((n) => !['help', 'config'].includes(n))
      .map((name) => [
        name,
        z.union([z.string(), z.number().transform(String), z.array(z.string())]).optional(),
      ]),
  ),
);

function fromFile(path: string): Raw {
  if (!existsSync(path)) throw new SettingsError(`--config ${path}: there is no such file`);
  try {
    return fileShape.parse(parseYaml(readFileSync(path, 'utf8')) ?? {}) as Raw;
  } catch (error) {
    const issue = error instanceof z.ZodError ? error.issues[0] : undefined;
    if (issue?.code === 'unrecognized_keys') {
      const [key = ''] = issue.keys;
      throw new SettingsError(
        `--config ${path}: there is no key ${key}${didYouMean(key, Object.keys(AGENT_FLAGS))}`,
      );
    }
    const where = issue ? `${issue.path.join('.')} ${issue.message}` : String(error).split('\n')[0];
    throw new SettingsError(`--config ${path}: ${where}`);
  }
}

/**
 * Chooses the users' home folder. A second agent on a machine has its own run folder, and gets none by
 * default: it must not change the SSH keys of the installed agent.
 */
function usersDir(given: string, runDir: string): string | null {
  if (given === '') return runDir === AGENT_DEFAULTS['run-dir'] ? USERS_DIR : null;
  if (/^\/[\w./-]+$/.test(given)) return given;
  throw new SettingsError(
    `--users-dir ${given}: use a path that starts with / and has only letters, digits and . _ -`,
  );
}

function check(raw: Raw): Settings {
  const one = (key: string): string => {
    const value = raw[key];
    return Array.isArray(value) ? (value.at(-1) ?? '') : (value ?? '');
  };
  const many = (key: string): string[] => [raw[key] ?? []].flat();
  const listen = listenAddress(one('listen'));
  return {
    dataDir: one('data-dir'),
    runDir: one('run-dir'),
    usersDir: usersDir(one('users-dir'), one('run-dir')),
    name: one('name') === '' ? defaultHostName() : checkName(one('name')),
    labels: Object.fromEntries(many('label').map(label)),
    listen,
    advertise: checkAdvertised(one('advertise') || addressToAdvertise(listen.address)),
    isAddressGiven: one('advertise') !== '',
    isAddressAwaited: one('advertise') === '' && defaultRouteDevice() === undefined,
    seeds: many('seed').map((text) => seed(text, listen.port)),
    inviteFile: inviteFile(one('invite-file')),
    engine: checkEngine(one('engine')),
    socket: one('socket'),
    http: one('http') === 'none' ? null : address('--http', one('http')),
    dns: dnsAddresses(many('dns')),
    domain: checkDomain(one('domain')),
    network: oneOf('--network', one('network'), ['auto', 'vxlan', 'host-gw', 'none']),
    networkRange: one('network-range') === '' ? null : checkRange(one('network-range')),
    mtu: one('mtu') === '' ? null : checkMtu(one('mtu')),
    rebalances: oneOf('--rebalance', one('rebalance'), ['on', 'off']) === 'on',
    monitorMs: one('monitor') === '' ? null : seconds('--monitor', one('monitor')),
    trialMs: one('trial') === '' ? null : seconds('--trial', one('trial')),
    autoscaleWaitMs: one('autoscale-wait') === '' ? null : seconds('--autoscale-wait', one('autoscale-wait')),
    challengeDelayMs: seconds('--challenge-delay', one('challenge-delay')),
    logLevel: oneOf('--log-level', one('log-level'), ['debug', 'info', 'warn', 'error', 'silent']),
  };
}

/** The path appears in logs, so it must not be the invite itself. */
function inviteFile(path: string): string | null {
  if (!/^\s*shoal\d+:/.test(path)) return path || null;
  throw new SettingsError('--invite-file takes a path, not the invite itself: save the invite in a file');
}

function checkMtu(text: string): number {
  const mtu = /^\d+$/.test(text) ? Number(text) : 0;
  if (mtu >= MTU_LIMITS.min && mtu <= MTU_LIMITS.max) return mtu;
  throw new SettingsError(
    `--mtu ${text}: use a number of bytes from ${MTU_LIMITS.min} to ${MTU_LIMITS.max}, such as 1400`,
  );
}

function seconds(flag: string, text: string): number {
  const [, number] = /^(\d{1,5}(?:\.\d+)?)s?$/.exec(text) ?? [];
  if (number !== undefined) return Math.round(Number(number) * 1000);
  throw new SettingsError(`${flag} ${text}: use a number of seconds, such as 30`);
}

function seed(text: string, port: number): SocketAddress {
  const [, host = '', own] = (isIP(text) === 0 && /^(.+):(\d+)$/.exec(text)) || [text, text];
  const at = { address: host.replace(/^\[(.*)\]$/, '$1'), port: own === undefined ? port : Number(own) };
  const isName = isIP(at.address) !== 0 || /^[a-z0-9_.-]{1,253}$/i.test(at.address);
  if (isName && at.port > 0 && at.port <= 65_535) return at;
  throw new SettingsError(`--seed ${text}: write NAME or NAME:PORT, such as shoal.example.org`);
}

function address(flag: string, text: string, example = '0.0.0.0:7946'): SocketAddress {
  const match = /^(.+):(\d{1,5})$/.exec(text);
  const port = Number(match?.[2]);
  if (!match?.[1] || port > 65_535)
    throw new SettingsError(`${flag} ${text}: write HOST:PORT, such as ${example}`);
  return { address: match[1].replace(/^\[(.*)\]$/, '$1'), port };
}

/**
 * Adds the two constant addresses, one for containers and one for programs of this host, unless `none` was
 * given. Agents that share a machine or run without root give `none`.
 */
function dnsAddresses(texts: string[]): SocketAddress[] {
  const constant = texts.includes('none') ? [] : [`${LINK_LOCAL_DNS}:53`, `${LOOPBACK_DNS}:53`];
  const wanted = new Set([...constant, ...texts.filter((text) => text !== 'none')]);
  return [...wanted].map(dnsAddress);
}

function dnsAddress(text: string): SocketAddress {
  const at = address('--dns', text, '10.0.0.5:53');
  const isOne = isIP(at.address) !== 0 && !/^[0:.]+$/.test(at.address);
  if (isOne) return at;
  throw new SettingsError(`--dns ${text}: use one numeric address, such as 10.0.0.5:53`);
}

/** UDP ports that heartbeats cannot use: the multicast port and the overlay network's VXLAN port. */
const OTHER_PORTS: readonly number[] = [DISCOVERY_MULTICAST_IP.port, VXLAN_PORT];

/** Requires a numeric address and a real port: heartbeats never ask DNS, and other hosts dial this port. */
function listenAddress(text: string): SocketAddress {
  const listen = address('--listen', text);
  if (OTHER_PORTS.includes(listen.port))
    throw new SettingsError(
      `--listen ${text}: UDP port ${listen.port} is reserved by shoal; choose another port, such as 0.0.0.0:7950`,
    );
  if (isIP(listen.address) !== 0 && listen.port > 0) return listen;
  throw new SettingsError(
    `--listen ${text}: write a numeric address and a port above 0, such as 0.0.0.0:7946`,
  );
}

function checkAdvertised(text: string): string {
  if (isIP(text) !== 0 && text !== '0.0.0.0' && text !== '::') return text;
  throw new SettingsError(
    `--advertise ${text}: use the numeric address other hosts reach this one at, without a port`,
  );
}

function label(text: string): [string, string] {
  const at = text.indexOf('=');
  if (at <= 0) throw new SettingsError(`--label ${text}: write KEY=VALUE, such as disk=ssd`);
  return [text.slice(0, at), text.slice(at + 1)];
}

function checkName(name: string): string {
  if (/^[a-zA-Z0-9]([a-zA-Z0-9-]{0,61}[a-zA-Z0-9])?$/.test(name)) return name;
  throw new SettingsError(
    `--name ${name}: use letters, digits and '-', at most 63 characters (it becomes a DNS name)`,
  );
}

/** Makes a valid host name from the machine's hostname, which may be anything, such as `web1.example.com`. */
export const defaultHostName = (called = hostname()): string =>
  called
    .split('.')[0]!
    .replace(/[^a-zA-Z0-9]+/g, '-')
    .slice(0, 63)
    .replace(/^-|-$/g, '') || 'host';

/** Refuses a wrong engine URL at the start, not at the first command. */
function checkEngine(url: string): string {
  try {
    readEngineUrl(url);
    return url;
  } catch (error) {
    throw new SettingsError(error instanceof Error ? error.message : String(error));
  }
}

function checkDomain(domain: string): string {
  const trimmed = domain.replace(/\.$/, '').toLowerCase();
  const isMulti = trimmed.split('.').length >= 2;
  if (isMulti && trimmed.split('.').every((part) => /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/.test(part)))
    return trimmed;
  throw new SettingsError(`--domain ${domain}: use a domain of at least two labels, such as shoal.internal`);
}

function checkRange(text: string): AddressRange {
  const range = parseAddressRange(text);
  if (range && isPrivateRange(range)) return range;
  throw new SettingsError(
    `--network-range ${text}: use a private IPv4 range of /${RANGE_PREFIX_LIMITS.min} to /${RANGE_PREFIX_LIMITS.max}, such as 10.208.0.0/12`,
  );
}

function oneOf<T extends string>(flag: string, value: string, allowed: readonly T[]): T {
  const found = allowed.find((one) => one === value);
  if (found !== undefined) return found;
  throw new SettingsError(`${flag} ${value}: choose one of ${allowed.join(', ')}`);
}
