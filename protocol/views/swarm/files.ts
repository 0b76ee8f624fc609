/** Configs and secrets as objects of a swarm. One object stands for all versions of a name. */

import type { State } from '../../base/state.ts';
import { hlcWall } from '../../base/time.ts';
import { fileChangedAt, fileDetailsOf } from '../../model/objects/files/details.ts';
import { listStoredFiles } from '../queries/files.ts';
import { type Labels, type SwarmObject, swarmIdFromName, swarmObjectMeta } from './objects.ts';

export type SwarmFileKind = 'config' | 'secret';

export interface SwarmFile extends SwarmObject {
  Spec: { Name: string; Labels: Labels };
}

export const swarmFiles = (state: State, kind: SwarmFileKind): SwarmFile[] =>
  listStoredFiles(state, kind).map(({ name, version }) => {
    const { labels, createdAt } = fileDetailsOf(state.table, version);
    const stamp = fileChangedAt(state.table, version);
    return {
      ...swarmObjectMeta(swarmIdFromName(state, kind, name), stamp, createdAt, hlcWall(stamp)),
      Spec: { Name: name, Labels: labels },
    };
  });
