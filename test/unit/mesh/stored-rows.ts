/** Writes services as earlier releases have stored them, for the tests of their readers. */

import type { DeployResult } from '../../../protocol/base/contract/results.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import type { DeployCommand } from '../../../protocol/base/input.ts';
import { createService, writeChangedGroups } from '../../../protocol/control/change/spec-rows.ts';
import { copyState } from '../../../protocol/control/commands/copy-state.ts';
import { executeCommand } from '../../../protocol/control/commands/execute.ts';
import { readService, serviceIdOf } from '../../../protocol/model/services/read.ts';
import { releaseSettings } from '../../../protocol/model/services/release-settings.ts';
import { setupOf } from '../../../protocol/model/services/releases/setup.ts';
import { beginCommandWrites, writeGroup } from '../../../protocol/model/services/write.ts';
import { currentGeneration } from '../../../protocol/rows/records/generation.ts';
import { entriesOf } from '../../../protocol/rows/records/table.ts';
import type { Host } from '../../../sim/machine/host.ts';
import { stateOf } from '../../../sim/mesh/mesh.ts';

/** Stores the services of a deploy, each changed by `asStored`, and none of the deploy's other rows. */
export function storeServices(
  host: Host,
  command: DeployCommand,
  asStored: (spec: ServiceSpec) => ServiceSpec,
): void {
  const state = stateOf(host);
  const tried = copyState(state);
  const results = executeCommand(tried, command) as DeployResult[];
  beginCommandWrites(state);
  for (const { id } of results) {
    const { spec, next } = readService(tried.table, id)!;
    const stored = asStored(next?.spec ?? spec);
    if (state.services.has(id)) writeChangedGroups(state, id, stored);
    else createService(state, stored);
  }
}

/** Takes a key out of each of this host's rows about a service that has it. */
export function eraseStoredKey(host: Host, id: string, key: string): void {
  const state = stateOf(host);
  beginCommandWrites(state);
  for (const { row, body } of [...entriesOf(state.table, 'service', id)]) {
    const { [key]: erased, ...rest } = Object(body.value);
    if (erased !== undefined) writeGroup(state, id, row.group, rest);
  }
}

/**
 * Stores a version as 0.8 did: the field groups, and the version before as `Former.N`. Returns its
 * generation.
 */
export function storeVersionAs08(host: Host, spec: ServiceSpec): string {
  const state = stateOf(host);
  beginCommandWrites(state);
  const held = readService(state.table, serviceIdOf(state.table, spec.Name) ?? '');
  if (!held) return currentGeneration(state.table, createService(state, spec));
  const { number } = held.releases.at(-1)!;
  const about = {
    number,
    at: Math.floor(state.wall),
    by: host.name,
    generations: [held.generation],
    isWhole: true,
  };
  const former = { ...about, ...setupOf(held.spec), settings: releaseSettings(held.spec), isUnproven: false };
  writeGroup(state, held.id, `Former.${number - 1}`, former);
  writeChangedGroups(state, held.id, spec);
  return currentGeneration(state.table, held.id);
}
