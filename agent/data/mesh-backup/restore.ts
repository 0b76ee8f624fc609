/** The operation that restores a backup: brings back what the mesh has lost or holds in an older state, and names what is still missing. */
import type { Backup, HostInfo } from '../../../protocol/base/contract/api.ts';
import type { Restored } from '../../../protocol/base/contract/restore.ts';
import { failure } from '../../../protocol/base/failures/errors.ts';
import { isMissing } from '../../../protocol/base/words/restore.ts';
import { ApiError } from '../../base/api-error.ts';
import type { OwnRoutes, RouteRequest } from '../../between/operations/own-routes.ts';
import type { Planned } from '../../between/operations/registry.ts';
import type { Answer } from '../../loop/core.ts';
import { carryOut, type Result } from './carry-out.ts';
import { differences } from './difference.ts';
import { forMesh, withRenamedHosts } from './renamed.ts';
import { readRestore, type StoredBackup } from './request.ts';
import { waitingServices } from './waiting.ts';

/**
 * Refuses the backup of another mesh if this mesh has services that the backup does not know. A second restore, after
 * further hosts have joined, passes: the mesh then has only the services of the first restore.
 */
export function checkMesh(stored: StoredBackup, held: Backup): void {
  const known = new Set(stored.services.map(({ name }) => name));
  const own = held.services.filter(({ name }) => !known.has(name)).map(({ name }) => name);
  if (stored.mesh === held.mesh || own.length === 0) return;
  const message = `the backup is from mesh ${stored.mesh}, but this host belongs to ${held.mesh}, which has services of its own (${own.join(', ')}): add --force to restore it anyway`;
  throw new ApiError('BAD_REQUEST', message);
}

/** Adds to each service that now matches the backup the reason why it cannot start, if there is one. */
async function withWaits(
  routes: OwnRoutes,
  { services }: StoredBackup,
  results: readonly Result[],
  hosts: readonly HostInfo[],
): Promise<Restored[]> {
  const isRestored = ({ type, action, error }: Result): boolean =>
    type === 'service' && error === null && !['newer', 'impossible'].includes(action);
  const specs = results.filter(isRestored).map(({ at }) => services[at]!.spec);
  const reasons = await waitingServices(routes, specs, hosts.filter(({ state }) => state === 'alive').length);
  return results.map((result) => {
    const { at: _, ...item } = result;
    return { ...item, waits: (isRestored(result) && reasons.get(item.name)) || null };
  });
}

export function beginRestore(request: RouteRequest, routes: OwnRoutes): Planned<Answer<Restored[]>> {
  const { backup, dryRun, overwrite, force, hosts, users } = readRestore(request.body);
  return {
    title: `${dryRun ? 'plan to ' : ''}restore the backup of ${backup.at}`,
    isCancellable: true,
    shortfall({ data }) {
      const missing = data.filter(isMissing).length;
      return missing === 0 ? null : failure('NOT_RUNNING', `${missing} of ${data.length} not restored yet`);
    },
    async run(report, cancelled) {
      // Secrets can be compared only by their content, since a restored one has a new stamp.
      const { data: held } = await routes.call('GET /backup', { query: { keys: 'true' } });
      if (!force) checkMesh(backup, held);
      const present = (await routes.call('GET /hosts')).data.filter(({ state }) => state !== 'left');
      const stored = forMesh(withRenamedHosts(backup, hosts, present), held.mesh);
      const changes = differences(stored, held, present, {
        isSameMesh: stored.mesh === held.mesh,
        overwrite,
        users,
      });
      const { results, kept } = await carryOut(routes, stored, changes, dryRun, ({ type, name }) => {
        cancelled.throwIfAborted();
        if (!dryRun) report({ progress: [`restoring ${type} ${name}`] });
      });
      return { data: await withWaits(routes, stored, results, present), ...(kept && { kept }) };
    },
  };
}
