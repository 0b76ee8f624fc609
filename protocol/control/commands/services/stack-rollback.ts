/** Takes back the containers of a stack's last deploy (rule C51). */

import { hasRun } from '../../../auction/placement/order.ts';
import type { Failure } from '../../../base/contract/errors.ts';
import type { Wanted } from '../../../base/contract/results.ts';
import type { ServiceSpec } from '../../../base/contract/spec.ts';
import type { StackRollback } from '../../../base/contract/stacks.ts';
import { failure } from '../../../base/failures/errors.ts';
import { checkOf } from '../../../base/formats/check.ts';
import type { Command } from '../../../base/input.ts';
import type { State } from '../../../base/state.ts';
import { sameValue } from '../../../base/wire/same.ts';
import { restOf } from '../../../base/words/older.ts';
import { runsToEnd } from '../../../model/autoupdate/sets.ts';
import { read } from '../../../model/objects/store.ts';
import { type StoredDeploy, stackDeploys } from '../../../model/objects/types/stack-deploys.ts';
import { changesOf } from '../../../model/services/changes.ts';
import { findStack, isFailure } from '../../../model/services/find.ts';
import { versionNumbered, versionsOf, withMade } from '../../../model/services/history.ts';
import type { Awaited } from '../../../model/services/next-release.ts';
import { isAtStop, portsOf, readService, type Service } from '../../../model/services/read.ts';
import { anonymousOf } from '../../../model/volumes/anonymous.ts';
import { writesData } from '../../../model/volumes/of-slot.ts';
import { entriesOf } from '../../../rows/records/table.ts';
import { deployInfo, membersOf } from '../../../views/queries/stacks.ts';
import { applyChange, withRestarted } from '../../change/apply.ts';
import { DROPPED } from '../../change/release.ts';
import { refuseLostFiles } from '../../guards/lost-files.ts';
import { restoreFormerFile } from './stack-records.ts';
import { tellRollback } from './update.ts';

type Touched = StoredDeploy['services'][number];

/** `spec` null: the release still waits, and is dropped. */
interface Step {
  service: Service;
  to: number | null;
  spec: ServiceSpec | null;
}

/** The same file makes these changes after `shoal scale` or `shoal stop`. */
const BY_COMMANDS = ['replicas', 'started'];

/** A deploy that is repeated after a failure touches only the services that have failed, so all tries of one file count as one. */
function touchedBy(deploys: readonly StoredDeploy[]): Touched[] {
  const last = deploys.at(-1)?.services ?? [];
  // A deploy that has changed only settings, such as a domain, is of another file although its containers are the same.
  const isEdited = last.some((one) => restOf(one).some(({ kind }) => !BY_COMMANDS.includes(kind)));
  if (isEdited && last.every(({ versions }) => !versions)) return [...last];
  const tries = deploys.slice(deploys.findLastIndex(({ sum }) => sum !== deploys.at(-1)?.sum) + 1);
  const touched = new Map<string, Touched>();
  for (const one of tries.flatMap(({ services }) => services)) {
    const before = touched.get(one.id);
    const { rest, restKinds } = before ?? one;
    if (!before || one.versions) touched.set(one.id, { ...one, rest, restKinds });
  }
  return [...touched.values()];
}

/** A migration may be a plain service with `restart: "no"`. A server with that policy may have crashed, but it has a port or a check. */
export function runsOnce({ table }: State, service: Service, all: readonly Service[]): boolean {
  const { spec, slots, schedule } = service;
  const mayServe =
    portsOf(spec).length > 0 || (spec.TaskTemplate.ContainerSpec.Healthcheck ?? checkOf(spec)) !== undefined;
  const hasEnded = slots
    .flatMap((slot) => entriesOf(table, 'claim', slot))
    .some(({ body }) => body.finished && (body.exitCode === 0 || !mayServe));
  return !schedule && (hasEnded || runsToEnd(service, all));
}

/** Returns the reason if the containers stay as they are, and null if the deploy has left them alone. */
function stepOf(state: State, { id, result, versions }: Touched, all: Service[]): Step | string | null {
  const service = state.services.get(id);
  if (!service) return 'it was removed';
  if (result === 'created') return 'its containers have no previous version';
  const [before, after = 0] = versions ?? [];
  if (before === undefined) return null;
  const now = versionsOf(state, id).at(-1)?.number ?? 0;
  if (now === before && service.next?.spec) return { service, to: null, spec: null };
  if (service.back) return 'it was rolled back automatically';
  const made = versionNumbered(state, id, before);
  const spec = made && withMade(service.spec, made);
  if (spec && changesOf(service.spec, spec).length === 0) return 'it already has its previous version';
  if (now > after) return 'it was changed again after this deploy';
  if (runsOnce(state, service, all)) return 'a job keeps its version, so that it does not run again';
  if (!spec) return 'its previous version is no longer kept';
  return (
    refuseLostFiles(state, spec)?.message ?? { service, to: before, spec: { ...spec, Name: service.ownName } }
  );
}

/** Counts the services that depend on this one, also through others. It has more of them than each of its dependants. */
function dependantsOf(service: Service, all: readonly Service[]): number {
  const found = new Set([service]);
  for (const { ownName } of found)
    for (const other of all) if (other.dependsOn.some((one) => one.service === ownName)) found.add(other);
  return found.size;
}

function isRisky(state: State, { service, spec }: Step): boolean {
  if (!spec) return false;
  const [now, then] = [service.spec, spec].map(({ TaskTemplate: { ContainerSpec } }) => [
    ContainerSpec.Image,
    ContainerSpec['Mounts'] ?? [],
  ]);
  const hasData = writesData(service) || service.slots.some((slot) => anonymousOf(state, slot).length > 0);
  return !sameValue(now, then) && (hasData || writesData({ spec }));
}

function planOf(state: State, stack: string): { steps: Step[]; plan: StackRollback } | Failure {
  const found = findStack(state, stack);
  if (isFailure(found)) return found;
  const deploys = read(state, stackDeploys, stack) ?? [];
  const last = deploys.at(-1);
  if (!last)
    return failure(
      'BAD_REQUEST',
      `no deploy of ${stack} is recorded: specify each service to roll back, such as ${found[0]?.name}`,
    );
  const all = membersOf(state, stack);
  const steps: Step[] = [];
  const stays = touchedBy(deploys).flatMap((touched) => {
    const step = stepOf(state, touched, all);
    if (step !== null && typeof step === 'object') steps.push(step);
    // A release that waits has changed nothing yet but the replicas.
    const isDropped = typeof step === 'object' && step?.spec === null;
    const rest = restOf(touched).filter(
      ({ kind }) => kind !== 'started' && (!isDropped || kind === 'replicas'),
    );
    const whys = [
      ...(typeof step === 'string' ? [step] : []),
      ...rest.map((one) => `this change is not rolled back: ${one.text}`),
    ];
    return whys.map((why) => ({ service: touched.service, why }));
  });
  steps.sort((a, b) => dependantsOf(a.service, all) - dependantsOf(b.service, all));
  const returns = steps.map(({ service, to, spec }) => ({
    service: service.name,
    to,
    changes: spec ? changesOf(service.spec, spec) : [DROPPED],
  }));
  const asks = steps.flatMap((step) => (isRisky(state, step) ? step.service.name : []));
  return { steps, plan: { deploy: deployInfo(last), returns, stays, asks } };
}

export function planRollback(state: State, stack: string): StackRollback | Failure {
  const planned = planOf(state, stack);
  return isFailure(planned) ? planned : planned.plan;
}

/**
 * A service goes back once a task of each dependant has, or has failed to. A dependant with `restart: true` must come after it, and
 * one that has no task would wait for it in turn.
 */
function awaitedBy(state: State, { service }: Step, steps: readonly Step[]): Awaited[] {
  const runs = (one: Service): boolean => !isAtStop(one) && hasRun(state, one);
  return steps
    .filter(({ service: other, spec }) => spec !== null && runs(service) && runs(other))
    .filter((step) => step.service.dependsOn.some((one) => one.service === service.ownName && !one.restart))
    .map(({ service: { ownName } }) => ({
      service: ownName,
      condition: 'service_started' as const,
      required: false,
      since: state.meta.hlc,
    }));
}

export function rollbackStack(
  state: State,
  { stack, deploy, force }: Extract<Command, { command: 'rollbackStack' }>,
): (StackRollback & { services: Wanted[] }) | Failure {
  const planned = planOf(state, stack);
  if (isFailure(planned)) return planned;
  const { steps, plan } = planned;
  if (deploy !== undefined && deploy !== plan.deploy.number)
    return failure(
      'STALE_VERSION',
      `${stack} was deployed again in the meantime: check it, then repeat this command`,
    );
  if (plan.asks.length > 0 && !force)
    return failure(
      'NOT_ALLOWED',
      `${plan.asks.join(', ')} would get a different image or different mounts for the same data: set \`force\` in the request to confirm that`,
    );
  const members = [...state.services.values()];
  const applied = applyChange(state, {
    origin: 'rollback',
    services: steps.map((step) => {
      const { service: held, spec } = step;
      return spec
        ? { held, spec, awaits: awaitedBy(state, step, steps) }
        : { held, spec: held.spec, part: 'drop' };
    }),
    spares: (service) => runsOnce(state, service, members),
  });
  if (isFailure(applied)) return applied;
  for (const [at, { spec }] of steps.entries()) if (spec) tellRollback(state, applied.results[at]!);
  if (steps.length > 0) restoreFormerFile(state, stack);
  const services = withRestarted(applied).flatMap((result) => {
    const after = readService(state.table, result.id);
    return after ? { result, spec: after.next?.spec ?? after.spec } : [];
  });
  return { ...plan, services };
}
