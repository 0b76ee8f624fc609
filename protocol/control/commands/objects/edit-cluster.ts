/** Changes the settings of the mesh for a Docker client, and revokes invites. */

import type { Failure } from '../../../base/contract/errors.ts';
import type { Command } from '../../../base/input.ts';
import type { State } from '../../../base/state.ts';
import { put, remove } from '../../../model/objects/store.ts';
import { meshSetting } from '../../../model/objects/types/mesh-setting.ts';
import { isFailure } from '../../../model/services/find.ts';
import { labelKey } from '../../../rows/records/label.ts';
import { settingLabels } from '../../../views/swarm/cluster.ts';
import { nodeVersion } from '../../../views/swarm/nodes.ts';
import { STALE } from '../../../views/swarm/objects.ts';
import { rotate } from '../../../views/swarm/rotation.ts';
import { beginLabelEdit } from '../hosts/host-settings.ts';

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
