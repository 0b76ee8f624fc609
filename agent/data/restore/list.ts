/** The operation that lists a repository, which this mesh need not know. */
import { z } from 'zod';
import type { RepositoryEntry } from '../../../protocol/base/contract/recover.ts';
import type { RouteRequest } from '../../between/operations/own-routes.ts';
import type { Planned } from '../../between/operations/registry.ts';
import { readBody } from '../../features/inputs/body.ts';
import { refuseWorker } from '../../features/inputs/worker.ts';
import type { Answer } from '../../loop/core.ts';
import { repositoryBody } from '../backups/request.ts';
import { secondOf, snapshotsIn } from './find.ts';
import type { Restoring } from './write.ts';

export function beginListing(member: Restoring, request: RouteRequest): Planned<Answer<RepositoryEntry[]>> {
  const { from } = readBody(z.strictObject({ from: repositoryBody }), request.body ?? {});
  refuseWorker(member);
  return {
    title: 'list the backups in a repository',
    isCancellable: true,
    async run(_, cancelled) {
      const manifests = (await snapshotsIn(member, from, cancelled)).filter(({ isManifest }) => isManifest);
      const data = manifests.map(({ id, name, kind, mesh, at, dataAt = at }) => ({
        id,
        name,
        kind,
        mesh,
        at: secondOf(dataAt),
      }));
      return { data: data.reverse() };
    },
  };
}
