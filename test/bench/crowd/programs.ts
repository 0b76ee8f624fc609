/**
 * shoal and Serf, each with its default timers. What a host has learnt is read from its files, since asking
 * would slow it down.
 */
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { eventsFolder, parseMeshEvent } from '../../../agent/loop/events.ts';
import { type Client, createClient } from '../../../cli/connection/client/client.ts';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import { CLAIM_PHASE } from '../../../protocol/rows/records/claim.ts';
import { REPO } from '../../hosts/agent.ts';
import { must, run } from '../../hosts/run.ts';
import { BEDS_DIR } from '../../hosts/state.ts';
import { type Host, runOn } from './lan.ts';

export interface Program {
  name: string;
  prepare(): Promise<unknown>;
  /** `isUpgrade`: the host has joined, and now changes to this checkout */
  command(host: Host, isUpgrade?: boolean): string[];
  /** true for a host that is upgraded after the joins */
  upgrades(host: Host): boolean;
  /** rejects until the agent has started */
  ping(host: Host): Promise<unknown>;
  /** makes a mesh of one host, and returns the function that joins another one to it */
  init(first: Host, joins: number): Promise<(host: Host) => Promise<unknown>>;
  countAlive(host: Host): Promise<number>;
  /** makes a small change that every host records */
  change(host: Host): Promise<unknown>;
  /** lists a host's name for each time that `witness` has learnt this of it */
  noticed(witness: Host, what: 'changed' | 'failed'): string[];
}

/** Returns a reader of the complete lines of growing files, which parses each line once. */
function lineReader<T>(parse: (line: string) => T): (file: string) => T[] {
  const files = new Map<string, { bytes: number; parsed: T[] }>();
  return (file) => {
    const known = files.get(file) ?? { bytes: 0, parsed: [] };
    files.set(file, known);
    if (!existsSync(file) || statSync(file).size === known.bytes) return known.parsed;
    const content = readFileSync(file);
    const end = content.lastIndexOf('\n') + 1;
    const lines = content.toString('utf8', known.bytes, end).split('\n');
    known.parsed.push(...lines.filter(Boolean).map(parse));
    known.bytes = end;
    return known.parsed;
  };
}

const SHOAL_EVENTS = { changed: 'invite.made', failed: 'host.failed' };
const socketOf = ({ dir }: Host): string => join(dir, 'shoal.sock');
const dataOf = ({ dir }: Host): string => join(dir, 'data');
const eventsIn = lineReader((line) => parseMeshEvent(JSON.parse(line)));

export const api = (host: Host): Client => createClient(socketOf(host));

/** The `shoal` that has started each host's agent. A command of another version may not understand it. */
const launchers = new Map<Host, string>();

const shoalOn = (host: Host, args: string[]): string[] => [
  launchers.get(host)!,
  ...args,
  `--socket=${socketOf(host)}`,
];

const tell = (host: Host, ...args: string[]): Promise<string> => runOn(host, shoalOn(host, args));

/** The exit code would also tell of problems in the mesh, so the output decides. */
export async function showsStatus(host: Host): Promise<boolean> {
  const { stdout } = await run(shoalOn(host, ['status']));
  return stdout !== '';
}

const eventsOf = (host: Host) => eventsIn(join(eventsFolder(dataOf(host)), 'events.jsonl'));

export const countStalledVerdicts = (witness: Host): number =>
  eventsOf(witness).filter(({ kind }) => kind === 'host.stalled').length;

/** A line of `agent/loop/trace.ts`. */
interface Traced {
  kind?: string;
  op?: string;
  rows?: { origin: string; run?: number }[];
}

const tracesIn = lineReader((line) => tryOr<Traced>({}, () => JSON.parse(line)));

/** Counts the bids that a host has written so far, and the starts that it has ordered. */
export function countWork(host: Host): { bids: number; starts: number } {
  const lines = tracesIn(host.logFile);
  const rows = lines.flatMap((line) => (line.kind === 'stored' ? (line.rows ?? []) : []));
  // A host stores its own record before any other row.
  const self = rows[0]?.origin;
  return {
    bids: rows.filter(({ origin, run }) => origin === self && run === CLAIM_PHASE.bidding).length,
    starts: lines.filter(({ kind, op }) => kind === 'engine-asked' && op === 'start').length,
  };
}

export interface Agents {
  /** another checkout, and the names of the hosts that stay on it; all hosts join with it */
  other: string;
  otherHosts: Set<string>;
  /** the agents log what `countWork` reads */
  isTraced: boolean;
}

export const shoalOf = ({ other, otherHosts, isTraced }: Agents): Program => ({
  name: 'shoal',
  // The first command of a checkout makes its bundle.
  prepare: () => Promise.all([REPO, other].map((root) => must([join(root, 'cli/shoal'), '--version']))),
  command(host, isUpgrade) {
    launchers.set(host, join(isUpgrade ? REPO : other, 'cli/shoal'));
    return shoalOn(host, [
      'agent',
      `--name=${host.name}`,
      `--advertise=${host.address}`,
      `--data-dir=${dataOf(host)}`,
      `--run-dir=${join(host.dir, 'run')}`,
      '--engine=process:',
      '--network=none',
      `--log-level=${isTraced ? 'debug' : 'info'}`,
    ]);
  },
  upgrades: ({ name }) => !otherHosts.has(name),
  ping: (host) => api(host).call('GET /ping', {}),
  async init(first, joins) {
    await tell(first, 'init');
    const invite = await tell(first, 'invite', `--uses=${joins}`);
    return (host) => tell(host, 'join', invite);
  },
  async countAlive(host) {
    const { data } = await api(host).call('GET /hosts', {});
    return data.filter(({ state }) => state === 'alive').length;
  },
  change: (host) => api(host).call('POST /invite', { body: {} }),
  noticed: (witness, what) =>
    eventsOf(witness)
      .filter(({ kind }) => kind === SHOAL_EVENTS[what])
      .flatMap(({ host, by }) => host ?? by ?? []),
});

const SERF_DIR = join(BEDS_DIR, '.serf');
const SERF = join(SERF_DIR, 'usr/bin/serf');
const SERF_KEY = randomBytes(32).toString('base64');
const SERF_EVENTS = { changed: 'Update', failed: 'Failed' };
const serfEventsIn = lineReader((line) => /serf: EventMember(?<kind>\w+): (?<host>\S+)/.exec(line)?.groups);

export const serf: Program = {
  name: 'serf',
  // The package is only unpacked, since installing it would start a service on the machine.
  async prepare() {
    if (existsSync(SERF)) return;
    mkdirSync(SERF_DIR, { recursive: true });
    await must(['sh', '-ec', 'cd "$0"; apt-get download serf; dpkg-deb --extract serf_*.deb .', SERF_DIR]);
  },
  command: ({ name, address, dir }) => [
    SERF,
    'agent',
    `-node=${name}`,
    `-bind=${address}`,
    `-encrypt=${SERF_KEY}`,
    `-snapshot=${join(dir, 'snapshot')}`,
  ],
  upgrades: () => false,
  ping: (host) => runOn(host, [SERF, 'info']),
  init: async (first) => (host) => runOn(host, [SERF, 'join', first.address]),
  countAlive: async (host) => (await runOn(host, [SERF, 'members', '-status=alive'])).split('\n').length,
  change: (host) => runOn(host, [SERF, 'tags', '-set', 'changed=yes']),
  noticed: (witness, what) =>
    serfEventsIn(witness.logFile)
      .filter((event) => event?.kind === SERF_EVENTS[what])
      .flatMap((event) => event?.host ?? []),
};
