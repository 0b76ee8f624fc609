/**
 * The operation that restores a backup: brings back what the mesh has lost or holds in an older state, and
 * names what is still missing.
 */
import type { HostInfo, StateBackup } from '../../../protocol/base/contract/api.ts';
import type { StateRestoreItem } from '../../../protocol/base/contract/restore.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { failure } from '../../../protocol/base/failures/errors.ts';
import { isNotRestored } from '../../../protocol/base/words/restore.ts';
import { ApiError } from '../../base/api-error.ts';
import type { LocalApi, RouteRequest } from '../../between/operations/own-routes.ts';
import type { PlannedOperation } from '../../between/operations/registry.ts';
import type { ApiAnswer } from '../../loop/core.ts';
import { applyRestore, type RestoreChangeResult } from './carry-out.ts';
import { planRestoreChanges } from './difference.ts';
import { dropForeignHostSettings, keepProxyLabels, withRenamedHosts } from './renamed.ts';
import { type ParsedStateBackup, parseStateRestore } from './request.ts';
import { blockedServices } from './waiting.ts';

/**
 * Refuses the backup of another mesh if this mesh has services that the backup does not know. A second
 * restore, after further hosts have joined, passes: the mesh then has only the services of the first restore.
 */
export function refuseForeignBackup(stored: ParsedStateBackup, held: StateBackup): void {
  const known = new Set(stored.services.map(({ name }) => name));
  const own = held.services.filter(({ name }) => !known.has(name)).map(({ name }) => name);
  if (stored.mesh === held.mesh || own.length === 0) return;
  const message = `the backup is from mesh ${stored.mesh}, but this host belongs to ${held.mesh}, which has services of its own (${own.join(', ')}): add --force to restore it anyway`;
  throw new ApiError('BAD_REQUEST', message);
}

/** Adds to each service that now matches the backup the reason why it cannot start, if there is one. */
async function withWaits(
  routes: LocalApi,
  { services }: ParsedStateBackup,
  results: readonly RestoreChangeResult[],
  hosts: readonly HostInfo[],
): Promise<StateRestoreItem[]> {
  const isRestored = ({ type, action, error }: RestoreChangeResult): boolean =>
    type === 'service' && error === null && !['newer', 'impossible'].includes(action);
  const specs = results.filter(isRestored).map(({ at }) => services[at]!.spec);
  const reasons = await blockedServices(routes, specs, hosts.filter(({ state }) => state === 'alive').length);
  return results.map((result) => {
    const { at: _, ...item } = result;
    return { ...item, waits: (isRestored(result) && reasons.get(item.name)) || null };
  });
}

/** `ruleNotesOf` tells a dry run how newer access rules change a service. */
export function beginStateRestore(
  request: RouteRequest,
  routes: LocalApi,
  ruleNotesOf: (spec: ServiceSpec) => string[] = () => [],
): PlannedOperation<ApiAnswer<StateRestoreItem[]>> {
  const { backup, dryRun, overwrite, force, hosts, users } = parseStateRestore(request.body);
  return {
    title: `${dryRun ? 'plan to ' : ''}restore the backup of ${backup.at}`,
    isCancellable: true,
    shortfall({ data }) {
      const missing = data.filter(isNotRestored).length;
      return missing === 0 ? null : failure('NOT_RUNNING', `${missing} of ${data.length} not restored yet`);
    },
    async run(report, cancelled) {
      // Secrets can be compared only by their content, since a restored one has a new stamp.
      const { data: held } = await routes.call('GET /backup', { query: { keys: 'true' } });
      if (!force) refuseForeignBackup(backup, held);
      const present = (await routes.call('GET /hosts')).data.filter(({ state }) => state !== 'left');
      const renamed = withRenamedHosts(backup, hosts, present);
      const stored = keepProxyLabels(dropForeignHostSettings(renamed, held.mesh), held.hosts);
      const changes = planRestoreChanges(stored, held, present, {
        isSameMesh: stored.mesh === held.mesh,
        overwrite,
        users,
      });
      const { results, kept } = await applyRestore(routes, stored, changes, dryRun, ({ type, name }) => {
        cancelled.throwIfAborted();
        if (!dryRun) report({ progress: [`restoring ${type} ${name}`] });
      });
      for (const one of dryRun ? results : [])
        if (one.type === 'service' && (one.action === 'create' || one.action === 'update'))
          one.detail = ruleNotesOf(stored.services[one.at]!.spec).join('; ') || one.detail;
      return { data: await withWaits(routes, stored, results, present), ...(kept && { kept }) };
    },
  };
}
