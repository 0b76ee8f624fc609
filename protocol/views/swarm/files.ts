/** Configs and secrets as objects of a swarm. One object stands for all versions of a name. */

import type { State } from '../../base/state.ts';
import { hlcWall } from '../../base/time.ts';
import { changedAt, detailsOf } from '../../model/objects/files/details.ts';
import { listFiles } from '../queries/files.ts';
import { idFromName, type Labels, type SwarmObject, swarmObject } from './objects.ts';

export type SwarmFileKind = 'config' | 'secret';

export interface SwarmFile extends SwarmObject {
  Spec: { Name: string; Labels: Labels };
}

export const swarmFiles = (state: State, kind: SwarmFileKind): SwarmFile[] =>
  listFiles(state, kind).map(({ name, version }) => {
    const { labels, createdAt } = detailsOf(state.table, version);
    const stamp = changedAt(state.table, version);
    return {
      ...swarmObject(idFromName(state, kind, name), stamp, createdAt, hlcWall(stamp)),
      Spec: { Name: name, Labels: labels },
    };
  });
