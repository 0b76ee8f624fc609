/** Says after a deploy what becomes of the old tasks. The deploy does not wait for them, so only the next deploy may report a kill. */
import type { TaskWithStop } from '../../../protocol/base/contract/old-tasks.ts';
import type { DeployedService } from '../../../protocol/base/contract/results.ts';
import { shortList } from '../../../protocol/base/text/few-of.ts';
import { changesVersion } from '../../../protocol/base/wait/standing.ts';
import { killedMessage, stopGraceWarning } from '../../../protocol/base/words/old-tasks.ts';
import type { Context } from '../../connection/context.ts';

/** A program that exits at its stop signal is gone after this time. */
const SLOW_MS = 2_000;
/** Kills count if this update or the one before it has caused them. */
const RECENT_VERSIONS = 2;

function fateOf({ result, spec }: DeployedService, tasks: readonly TaskWithStop[]): string | null {
  const own = tasks.filter(({ serviceId }) => serviceId === result.id);
  const latest = Math.max(...own.map(({ version }) => version ?? 0));
  const old = own.flatMap(({ stop, version }) => (stop ? { ...stop, version: version ?? 0 } : []));
  const { StopGracePeriod } = spec.TaskTemplate.ContainerSpec;
  const killed = old.findLast(({ isKilled, version }) => isKilled && version >= latest - RECENT_VERSIONS);
  if (killed && Number(StopGracePeriod ?? 0) / 1e6 <= killed.graceMs)
    return `an old task was killed, since ${killedMessage(killed.graceMs)}: make it exit at its stop signal, or raise that period`;
  // At a service's first update, it is not yet known whether the default grace period is enough.
  const isUntried = StopGracePeriod === undefined && latest === 2;
  const stopping = old.find(({ isKilled, forMs }) => !isKilled && (isUntried || forMs >= SLOW_MS));
  return stopping ? `an old task is still stopping, and ${stopGraceWarning(stopping.graceMs)}` : null;
}

/** Services whose old tasks ended in the same way share one note. */
export function notesOnOld(wanted: readonly DeployedService[], tasks: readonly TaskWithStop[]): string[] {
  const byFate = Map.groupBy(wanted, (one) => fateOf(one, tasks));
  return [...byFate].flatMap(([fate, services]) =>
    fate === null ? [] : `${shortList(services.map(({ result }) => result.service))}: ${fate}`,
  );
}

/** The deploy is already applied, so errors are ignored here. */
export async function oldTaskNotes(context: Context, wanted: readonly DeployedService[]): Promise<string[]> {
  const renewed = wanted.filter(({ result }) => result.result === 'updated' && changesVersion(result.changed));
  if (renewed.length === 0) return [];
  const service = renewed.map(({ result }) => result.id).join();
  const answer = await context
    .call('GET /tasks', { query: { service, all: true, old: true } })
    .catch(() => null);
  return notesOnOld(renewed, answer?.data ?? []);
}
