/** Changes the settings of the mesh for a Docker client, and revokes invites. */
import type { Failure } from '../contract/errors.ts';
import type { Command } from '../input.ts';
import { isFailure } from '../services/find.ts';
import type { State } from '../state.ts';
import { nodeVersion } from '../swarm/nodes.ts';
import { STALE } from '../swarm/objects.ts';
import { rotate } from '../swarm/rotation.ts';
import { replaceLabels } from './host-settings.ts';

/** Returns the groups of the settings that have changed. */
export function editCluster(
  state: State,
  { labels, rotated, version }: Extract<Command, { command: 'editCluster' }>,
): string[] | Failure {
  const { mesh } = state.identity;
  if (version !== nodeVersion(state, mesh)) return STALE;
  const changed = replaceLabels(state, mesh, labels);
  if (!isFailure(changed)) for (const role of rotated) rotate(state, role);
  return changed;
}
