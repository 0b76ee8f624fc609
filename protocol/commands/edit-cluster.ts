/** Changes the settings of the mesh for a Docker client, and revokes invites. */

import type { Failure } from '../contract/errors.ts';
import type { Command } from '../input.ts';
import { put, remove } from '../objects/store.ts';
import { meshSetting } from '../objects/types/mesh-setting.ts';
import { labelKey } from '../records/label.ts';
import { isFailure } from '../services/find.ts';
import type { State } from '../state.ts';
import { settingLabels } from '../swarm/cluster.ts';
import { nodeVersion } from '../swarm/nodes.ts';
import { STALE } from '../swarm/objects.ts';
import { rotate } from '../swarm/rotation.ts';
import { beginLabelEdit } from './host-settings.ts';

/** Returns the groups of the settings that have changed. */
export function editCluster(
  state: State,
  { labels, rotated, version }: Extract<Command, { command: 'editCluster' }>,
): string[] | Failure {
  const { mesh } = state.identity;
  if (version !== nodeVersion(state, mesh)) return STALE;
  const changes = beginLabelEdit(state, settingLabels(state), labels);
  if (isFailure(changes)) return changes;
  for (const [group, value] of changes) {
    if (value === undefined) remove(state, meshSetting, labelKey(group));
    else put(state, meshSetting, labelKey(group), value);
  }
  for (const role of rotated) rotate(state, role);
  return changes.map(([group]) => group);
}
