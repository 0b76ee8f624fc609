/** Runs failed tasks again, and completes the results of commands that make releases. */

import { hasEndedBadly } from '../../../auction/placement/awaited.ts';
import { isAwaitedJob } from '../../../auction/placement/former-runs.ts';
import { wantedClaims } from '../../../auction/placement/rollout-rows.ts';
import { lastingSlots } from '../../../auction/placement/slots.ts';
import type { DeployResult, Wanted } from '../../../base/contract/results.ts';
import type { ServiceSpec } from '../../../base/contract/spec.ts';
import { isSystemPath } from '../../../base/formats/folder.ts';
import { limited } from '../../../base/formats/rights.ts';
import type { Command } from '../../../base/input.ts';
import type { State } from '../../../base/state.ts';
import type { Hlc } from '../../../base/time.ts';
import { nextReleaseOf } from '../../../model/services/next-release.ts';
import { GROUPS, readService, releaseOf, type Service, shortName } from '../../../model/services/read.ts';
import { writeGroup } from '../../../model/services/write.ts';
import { foldersOf } from '../../../model/volumes/folders.ts';
import { DROPPED } from '../../change/release.ts';
import { renewed } from '../../change/renewal.ts';

/** Warns that a removed service is gone before its successor, or the release that does without it, has begun. */
export function pruneNotes(state: State, results: readonly DeployResult[], since: Hlc): string[] {
  const waiting = results.find(({ id }) =>
    nextReleaseOf(state.table, id)?.awaits.some((one) => one.since >= since),
  );
  if (!waiting) return [];
  return [
    `--prune removes services immediately, while ${waiting.service} is still waiting for its dependencies: to avoid downtime, deploy without --prune first`,
  ];
}

/** Returns the specification so that a task which has failed for good runs again, although the file is unchanged. */
export function withRerun(state: State, held: Service | undefined, spec: ServiceSpec): ServiceSpec {
  const hasFailed =
    held &&
    lastingSlots(state, held).some((slot) =>
      wantedClaims(state, held, slot).some(({ body }) => hasEndedBadly(body)),
    );
  return hasFailed ? renewed(state, held, spec) : spec;
}

/** Migrations skip what they have done already. Any other job, such as one that seeds a database, may do harm a second time. */
const OF_MIGRATIONS = /migrat|flyway|liquibase|alembic/i;
/** as in `artisan migrate:fresh --seed` */
const OF_RESETS =
  /seed|\b((re)?fresh|reset|clean|drop(all)?|rollback|redo|down(grade)?|loaddata|fixtures?)\b/i;

/** `written`: a bind mount of the job, as the compose file has it. */
function isMigration(name: string, spec: ServiceSpec, written: string): boolean {
  const { Image, Command, Args } = spec.TaskTemplate.ContainerSpec;
  const action = [name, Command, Args].join(' ');
  const program = Image.replace(/^.*\/|[:@].*$/g, '');
  return OF_MIGRATIONS.test(`${action} ${program} ${written}`) && !OF_RESETS.test(action);
}

/** True if a deploy asks for new containers of a service, even if its specification is unchanged. */
export function isRenewed(
  state: State,
  command: Extract<Command, { command: 'deploy' }>,
  held: Service,
  spec: ServiceSpec,
): boolean {
  const isNamed = command.named?.includes(spec.Name);
  if (command.renew && (isNamed ?? true)) return true;
  if (command.rerun && isNamed) return hasFinished(state, held);
  // A deployer may not change a service with a bind mount.
  if (limited(command.user)) return false;
  // No specification shows a new migration in a host's folder.
  const paths = foldersOf(spec).map(({ path }) => path);
  const hasMigrations = (path: string): boolean => {
    const written = command.checkout?.[path];
    return written !== undefined && isMigration(shortName(held), spec, written);
  };
  const mayHaveNews = command.rerun
    ? paths.some((path) => !isSystemPath(path))
    : paths.some(hasMigrations) && isAwaitedJob(state, held);
  return mayHaveNews && hasFinished(state, held);
}

/** True if all tasks of a service without a schedule have ended for good. */
function hasFinished(state: State, service: Service): boolean {
  const claims = lastingSlots(state, service).map((slot) => wantedClaims(state, service, slot));
  const isOver = claims.every((ofSlot) => ofSlot.some(({ body }) => body.finished));
  return !service.schedule && claims.length > 0 && isOver;
}

/** Adds its release to each result, and stores how long the command wants new tasks watched (rule C28). */
export function completeResults(state: State, command: Command, answer: unknown): void {
  const monitorMs = 'monitorMs' in command ? command.monitorMs : undefined;
  for (const result of resultsIn(command, answer)) {
    if (monitorMs !== undefined && (result.result === 'created' || result.result === 'updated'))
      writeGroup(state, result.id, GROUPS.monitor, monitorMs);
    const after = readService(state.table, result.id);
    if (!after) continue;
    result.release = releaseOf(after);
    const isDropped = state.services.get(result.id)?.next?.spec && !after.next?.spec;
    if (isDropped && command.command !== 'deploy' && !result.changes?.includes(DROPPED))
      result.notes = [...(result.notes ?? []), `${result.service}: ${DROPPED}; deploy it again`];
  }
}

function resultsIn({ command }: Command, answer: unknown): DeployResult[] {
  if (command === 'deploy') return answer as DeployResult[];
  if (command === 'rollbackStack')
    return (answer as { services: Wanted[] }).services.map(({ result }) => result);
  if (command === 'setFile') return (answer as { updated: DeployResult[] }).updated;
  return command === 'update' || command === 'rollback' ? [answer as DeployResult] : [];
}
