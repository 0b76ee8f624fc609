import type { State } from '../../protocol/base/state.ts';
import { hlcWall, type Millis } from '../../protocol/base/time.ts';
import { clockOffsets } from '../../protocol/membership/verdict/clocks.ts';
import { isKindName, RECORD_KINDS } from '../../protocol/rows/records/index.ts';
import { rowKey } from '../../protocol/rows/records/row.ts';
import { TRUE_WALL_MS, wall } from '../machine/clocks.ts';
import type { Host } from '../machine/host.ts';
import { type Check, remembering } from './check.ts';
import { begun } from './truth.ts';

/** A host whose own clock is far off judges by its neighbours' clocks, which may be off by this much. */
const NEIGHBOURS_OFF_MS = 30_000;

/**
 * Hosts that were misled by most clocks at the last look, or whose disk has been full since. They may now
 * write rows that they merged at that time.
 */
const recall = remembering(() => new Set<Host>());

/** The latest time that each host's clock has shown. */
const shown = remembering(() => new Map<Host, Millis>());

/** The highest result of `shownByMost` so far. It also holds for hosts that join later (rule R18). */
const agreed = remembering(() => ({ upTo: 0 }));

/** Returns the latest time that more than half of the operator hosts' clocks have shown. */
function shownByMost(latest: Map<Host, Millis>): Millis {
  const times = [...latest].filter(([{ role }]) => role === 'operator').map(([, at]) => at);
  return times.sort((a, b) => b - a)[times.length >> 1] ?? 0;
}

/**
 * A host does not merge operators' rows that are stamped further ahead than clocks may differ. Such a row
 * would win over every later write.
 */
export const aheadIsAside: Check = {
  name: 'rows stamped far ahead are held aside',
  when: 'anytime',
  source: 'rules R13, R18',
  look: (mesh, memory) => {
    const trueWall = TRUE_WALL_MS + mesh.world.now;
    const latest = shown(memory);
    for (const host of mesh.hosts) latest.set(host, Math.max(latest.get(host) ?? 0, wall(host)));
    agreed(memory).upTo = Math.max(agreed(memory).upTo, shownByMost(latest));
    for (const { host, state } of begun(mesh)) {
      if (isMisledByMost(state, trueWall)) recall(memory).add(host);
      else if (state.commands.readOnly === null) recall(memory).delete(host);
    }
    return [];
  },
  wrote: (mesh, memory, { host, state, rows }) => {
    const skewMs = state.config.tunables.maxClockSkewMs + NEIGHBOURS_OFF_MS;
    const trueWall = TRUE_WALL_MS + mesh.world.now;
    const latest = shown(memory);
    const limit = Math.max(state.wall, trueWall, latest.get(host) ?? 0, agreed(memory).upTo) + skewMs;
    const ahead = rows.filter(
      ({ kind, origin, hlc }) =>
        hlcWall(hlc) > limit &&
        origin !== host.id &&
        isKindName(kind) &&
        RECORD_KINDS[kind].writer === 'operator',
    );
    if (ahead.length === 0 || recall(memory).has(host) || isMisledByMost(state, trueWall)) return [];
    return ahead.map(
      (row) => `${host.name} merges ${rowKey(row)}, ${hlcWall(row.hlc) - limit} ms too far ahead`,
    );
  },
};

/**
 * True if at least half of the clocks that this host knows are far ahead. The host then cannot tell which
 * clocks are right.
 */
function isMisledByMost(state: State, trueWall: Millis): boolean {
  const clocks = [0, ...clockOffsets(state)].map((offsetMs) => state.wall + offsetMs - trueWall);
  return clocks.filter((aheadMs) => aheadMs > NEIGHBOURS_OFF_MS).length * 2 >= clocks.length;
}
