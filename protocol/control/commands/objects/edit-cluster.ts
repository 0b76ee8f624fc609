/** Changes the settings of the mesh for a Docker client, and revokes invites. */

import type { Failure } from '../../../base/contract/errors.ts';
import type { Command } from '../../../base/input.ts';
import type { State } from '../../../base/state.ts';
import { deleteObject, saveObject } from '../../../model/objects/store.ts';
import { swarmSettingType } from '../../../model/objects/types/mesh-setting.ts';
import { isFailure } from '../../../model/services/find.ts';
import { labelKeyOfGroup } from '../../../rows/records/label.ts';
import { meshSettingLabels } from '../../../views/swarm/cluster.ts';
import { nodeVersion } from '../../../views/swarm/nodes.ts';
import { OUT_OF_SEQUENCE_FAILURE } from '../../../views/swarm/objects.ts';
import { rotateInvites } from '../../../views/swarm/rotation.ts';
import { beginLabelEdit } from '../hosts/host-settings.ts';

/** Returns the groups of the settings that have changed. */
export function editSwarmSettings(
  state: State,
  { labels, rotated, version }: Extract<Command, { command: 'editCluster' }>,
): string[] | Failure {
  const { mesh } = state.identity;
  if (version !== nodeVersion(state, mesh)) return OUT_OF_SEQUENCE_FAILURE;
  const changes = beginLabelEdit(state, meshSettingLabels(state), labels);
  if (isFailure(changes)) return changes;
  for (const [group, value] of changes) {
    if (value === undefined) deleteObject(state, swarmSettingType, labelKeyOfGroup(group));
    else saveObject(state, swarmSettingType, labelKeyOfGroup(group), value);
  }
  for (const role of rotated) rotateInvites(state, role);
  return changes.map(([group]) => group);
}
