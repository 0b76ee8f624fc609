import { AUTOSCALE_GROUP } from '../../protocol/model/services/autoscale.ts';
import { DEFERRED_REMOVALS_GROUP } from '../../protocol/model/services/deferred.ts';
import type { Service } from '../../protocol/model/services/read.ts';
import { isReleaseGroup } from '../../protocol/model/services/releases/record.ts';
import { entriesOf } from '../../protocol/rows/records/table.ts';
import { type Check, remembering } from './check.ts';
import { inTurn, isCountedAnew } from './truth.ts';

interface Versions {
  /** services whose content was checked, each with the time when its rows had last changed */
  seen: WeakMap<Service, number | undefined>;
  /** `service version` -> the stamps of its content */
  contents: Map<string, string>;
  shared: Set<string>;
}

const recall = remembering<Versions>(() => ({ seen: new WeakMap(), contents: new Map(), shared: new Set() }));
/** The hash in a version has ten bits, so once in a thousand times two contents share it. */
const BY_CHANCE = 1;

/**
 * What a deploy takes away last, its releases, and an autoscaled count are no part of
 * the specification and make no version (rules C90, C91, U23).
 */
const OUTSIDE_SPECIFICATION = [DEFERRED_REMOVALS_GROUP, AUTOSCALE_GROUP];

/** One version number of a service stands for one content, on whatever host it was read. */
export const versionMeansContent: Check = {
  name: 'one version number means one content',
  when: 'anytime',
  source: 'rule R4',
  look: (mesh, memory) => {
    const { seen, contents, shared } = recall(memory);
    for (const { state } of inTurn(mesh, memory)) {
      for (const service of state.services.values()) {
        const { id, version } = service;
        const changedAt = state.table.serviceChangedAt.get(id);
        if (seen.has(service) && seen.get(service) === changedAt) continue;
        seen.set(service, changedAt);
        if (isCountedAnew(mesh, state, id)) continue;
        const content = entriesOf(state.table, 'service', id)
          .filter(({ row }) => !OUTSIDE_SPECIFICATION.includes(row.group) && !isReleaseGroup(row.group))
          .map(({ row }) => `${row.group} ${row.hlc} ${row.origin}`)
          .sort()
          .join();
        const known = contents.get(`${id} ${version}`);
        if (known === undefined) contents.set(`${id} ${version}`, content);
        else if (known !== content) shared.add(`${id} at version ${version}`);
      }
    }
    return shared.size > BY_CHANCE ? [`two contents each of ${[...shared].join(', ')}`] : [];
  },
};
