/** The operation that lists a repository, which this mesh need not know. */
import { z } from 'zod';
import type { BackupInRepository } from '../../../protocol/base/contract/recover.ts';
import type { RouteRequest } from '../../between/operations/own-routes.ts';
import type { PlannedOperation } from '../../between/operations/registry.ts';
import { validateBody } from '../../features/inputs/body.ts';
import { refuseOnWorker } from '../../features/inputs/worker.ts';
import type { ApiAnswer } from '../../loop/core.ts';
import { resticRepoShape } from '../backups/request.ts';
import { snapshotsInRepo } from './find.ts';
import { toIsoSecond } from './seconds.ts';
import type { RestoreContext } from './write.ts';

export function beginRepositoryListing(
  member: RestoreContext,
  request: RouteRequest,
): PlannedOperation<ApiAnswer<BackupInRepository[]>> {
  const { from } = validateBody(z.strictObject({ from: resticRepoShape }), request.body ?? {});
  refuseOnWorker(member);
  return {
    title: 'list the backups in a repository',
    isCancellable: true,
    async run(_, cancelled) {
      const manifests = (await snapshotsInRepo(member, from, cancelled)).filter(
        ({ isManifest }) => isManifest,
      );
      const data = manifests.map(({ id, name, kind, mesh, at, dataAt = at }) => ({
        id,
        name,
        kind,
        mesh,
        at: toIsoSecond(dataAt),
      }));
      return { data: data.reverse() };
    },
  };
}
