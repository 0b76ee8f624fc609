/**
 * `shoal hosts`: lists hosts with the columns that show problems at a glance. `shoal host inspect` has the
 * rest.
 */

import type { HostInfo } from '../../protocol/base/contract/api.ts';
import { formatBytes } from '../../protocol/base/text/bytes.ts';
import { durationText } from '../../protocol/base/text/duration-text.ts';
import { SHUTDOWN_STATE_WORDS } from '../../protocol/base/words/shutdown.ts';
import { describeReachability } from '../../protocol/base/words/sites.ts';
import { strainText } from '../../protocol/base/words/strain.ts';
import { wholePercent } from '../base/output/output.ts';
import { type Cell, table } from '../base/output/table.ts';
import { type Context, show } from '../connection/context.ts';
import type { CommandModule } from './command.ts';

const HEAD = ['name', 'state', 'tasks', 'cpu', 'memory', 'disk', 'address', 'heard'];

/** characters of an id that are enough to tell hosts apart */
const ID_LETTERS = 12;
/** the table shows a host's port only if it differs from this default */
const USUAL_PORT = 7946;

/** Adds the id if several hosts share a name, since commands then need the id (rule T4). */
const nameOf = ({ name, id, self }: HostInfo, all: readonly HostInfo[]): string => {
  const isShared = all.filter((other) => other.name === name).length > 1;
  return `${name}${isShared ? ` (${id.slice(0, ID_LETTERS)})` : ''}${self ? ' *' : ''}`;
};

/** A smaller difference between clocks may be the delay of a heartbeat. */
const WRONG_CLOCK_MS = 5_000;

/**
 * Returns how far the host's clock is ahead of the answering host's; null if no recent heartbeat shows that.
 */
const offsetOf = ({ self, state, clockOffsetMs }: HostInfo): number | null =>
  self ? 0 : state === 'alive' ? clockOffsetMs : null;

/**
 * Describes a wrong clock. It compares with the median of all clocks, since the answering host's may be the
 * wrong one.
 */
const clockOf = (host: HostInfo, all: readonly HostInfo[]): string => {
  const offsets = all.flatMap((one) => offsetOf(one) ?? []).sort((a, b) => a - b);
  const [lower = 0, upper = 0] = [offsets[(offsets.length - 1) >> 1], offsets[offsets.length >> 1]];
  const median = Math.abs(lower) <= Math.abs(upper) ? lower : upper;
  const aheadMs = (offsetOf(host) ?? median) - median;
  if (Math.abs(aheadMs) < WRONG_CLOCK_MS) return '';
  return `clock ${durationText(Math.abs(aheadMs))} ${aheadMs > 0 ? 'ahead' : 'behind'}`;
};

const stateOf = (
  { state, condition, strain, shutdown, availability, engine, load, encryption }: HostInfo,
  clock: string,
): string => {
  const parts = [
    shutdown ? SHUTDOWN_STATE_WORDS[shutdown] : state,
    condition === 'stalled' && state !== 'stalled' ? 'stalled' : '',
    strainText(strain.filter((name) => name !== 'disk' || !load?.disk?.isFull)),
    availability === 'drain' ? 'drained' : '',
    availability === 'pause' ? 'paused' : '',
    engine === 'gone' ? 'no engine' : '',
    load?.disk?.isFull ? 'disk full' : '',
    encryption?.traffic === 'cut-off' ? 'cannot encrypt' : '',
    clock,
  ];
  return parts.filter((part) => part !== '').join(', ');
};

const heard = ({ self, heardMsAgo }: HostInfo): string =>
  self ? 'here' : heardMsAgo === null ? 'never' : durationText(heardMsAgo);

const row = (host: HostInfo, all: readonly HostInfo[], { style }: Context): Cell[] => {
  const { load, nanoCpus, memoryBytes, address, port } = host;
  const clock = clockOf(host, all);
  const isWell =
    host.state === 'alive' &&
    (host.condition ?? 'well') === 'well' &&
    host.engine !== 'gone' &&
    !load?.disk?.isFull &&
    clock === '' &&
    host.encryption?.traffic !== 'cut-off';
  return [
    nameOf(host, all),
    { text: stateOf(host, clock), paint: isWell ? style.good : style.bad },
    String(host.tasks),
    load ? `${wholePercent(load.cpuMille)} of ${nanoCpus / 1e9}` : '',
    load ? `${wholePercent(load.memoryMille)} of ${formatBytes(memoryBytes)}` : '',
    load?.disk ? wholePercent(load.disk.usedMille) : '',
    port === USUAL_PORT ? address : `${address}:${port}`,
    heard(host),
  ];
};

export const examples: CommandModule['examples'] = [
  ['shoal host ls', 'show the state and load of each host; * marks the host that answered'],
  ['shoal host ls --json', 'print JSON for programs'],
];

export const define: CommandModule['define'] = (command, act) => {
  command.option('-a, --all', 'include hosts that have left').action(({ all }: { all?: boolean }) =>
    act(async (context) => {
      const envelope = await context.call('GET /hosts', {});
      show(context, envelope, (known) => {
        const hosts = known.filter(({ state }) => all || state !== 'left');
        const hasSites = hosts.some(({ site }) => site !== undefined);
        const siteCells = (host: HostInfo): Cell[] =>
          hasSites ? [host.site ?? '', describeReachability(host)] : [];
        const rows = hosts.map((host) => [...row(host, hosts, context), ...siteCells(host)]);
        return table(hasSites ? [...HEAD, 'site', 'reached'] : HEAD, rows, context.style);
      });
    }),
  );
};
