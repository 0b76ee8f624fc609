/** Offers a rollback in the problems that a release may have brought after its deploy had ended well. */

import { runsToEnd } from '../../auction/jobs/former-runs.ts';
import { isStopped } from '../../auction/slots/rollout-rows.ts';
import type { Problem } from '../../base/contract/problems.ts';
import type { State } from '../../base/state.ts';
import { fewOf } from '../../base/text/few-of.ts';
import { read } from '../../model/objects/store.ts';
import { stackDeploys } from '../../model/objects/types/stack-deploys.ts';
import { isSameMade, lastWorking, type Version, versionsOf } from '../../model/services/history.ts';
import type { Service } from '../../model/services/read.ts';
import { isUndone } from '../queries/stacks.ts';
import { hasFailedUpdate } from '../queries/update-outcome.ts';
import { hasFailedRun } from '../trial/withdrawn.ts';
import { shoal } from './finding.ts';

type Rollback = NonNullable<Problem['rollback']>;

const NEW_MS = 24 * 3_600_000;

/** True if `shoal rollback STACK` would take this version back, together with other services of its deploy. */
function isOfJointDeploy(state: State, id: string, stack: string, version: number): boolean {
  if ([...state.services.values()].some(({ name }) => name === stack)) return false;
  const lastDeploy = read(state, stackDeploys, stack)?.at(-1);
  const renewed = lastDeploy?.services.filter(({ versions }) => versions !== undefined) ?? [];
  return renewed.length > 1 && renewed.some((one) => one.id === id && one.versions?.[1] === version);
}

/** Offers the latest version that is not known to be bad. Returns null if none is kept. */
export function rollbackOffer(state: State, service: Service): Rollback | null {
  // The rollback of a job would run its previous version on the present data.
  if (runsToEnd(state, service)) return null;
  const { id, name, stack } = service;
  const former = versionsOf(state, id);
  const current = former.pop();
  if (!current) return null;
  const isSound = (one: Version): boolean =>
    !one.hadFinished &&
    !one.wasFailing &&
    !one.failed &&
    !isSameMade(one, current) &&
    !isUndone(state, service, one.number);
  const good = lastWorking(former.filter((one) => one.hasData || isSound(one)));
  if (!good || good.isUnproven) return null;
  if (good !== former.at(-1)) return { type: 'service', name, to: good.number };
  if (stack !== null && isOfJointDeploy(state, id, stack, current.number))
    return { type: 'stack', name: stack };
  return { type: 'service', name };
}

export function offerText({ type, name, to }: Rollback): string {
  if (to !== undefined)
    return `\`${shoal('rollback', name, '--to', String(to))}\` goes back to the last version without problems`;
  if (type === 'stack') return `\`${shoal('rollback', name)}\` undoes that deploy`;
  return `\`${shoal('rollback', name)}\` goes back to the previous version`;
}

/** Adds the offer to what shoal has done, if the version is new. */
export function withWayBack(
  state: State,
  service: Service,
  done: string | null,
  subject = 'the service',
): Pick<Problem, 'done' | 'rollback'> {
  const since = versionsOf(state, service.id).at(-1)?.at;
  const rollback = since && state.wall - since <= NEW_MS ? rollbackOffer(state, service) : null;
  if (rollback === null) return { done };
  const offer = `${subject} was updated recently, and ${offerText(rollback)}`;
  return { done: done === null ? offer : `${done}; ${offer}`, rollback };
}

export function stackRollbackCommand(state: State, stack: string): string {
  const isAmbiguous = [...state.services.values()].some(({ name }) => name === stack);
  return shoal('rollback', `${isAmbiguous ? 'stack:' : ''}${stack}`);
}

/** True for a failed job of its stack's last deploy, while other services of the stack wait with their release. */
export function holdsUpDeploy(state: State, job: Service): boolean {
  const { id, stack } = job;
  if (stack === null || !runsToEnd(state, job) || !hasFailedRun(state, job)) return false;
  const touched = read(state, stackDeploys, stack)?.at(-1)?.services ?? [];
  const version = versionsOf(state, id).at(-1)?.number;
  if (!touched.some((one) => one.id === id && one.versions?.[1] === version)) return false;
  return [...state.services.values()].some((one) => one.stack === stack && one.id !== id && one.next?.spec);
}

/** Returns a clause for the problem of a failed update, if other services of its deploy have kept the new version. */
export function twoReleasesText(state: State, { id, stack }: Service): string {
  const touched = (stack !== null && read(state, stackDeploys, stack)?.at(-1)?.services) || [];
  if (!touched.some((one) => one.id === id && one.versions)) return '';
  const ahead = touched.filter((one) => {
    const other = state.services.get(one.id);
    if (!other || one.id === id || other.back || isStopped(state, other) || runsToEnd(state, other))
      return false;
    if (hasFailedUpdate(state, other)) return false;
    return one.versions !== undefined && versionsOf(state, one.id).at(-1)?.number === one.versions[1];
  });
  if (stack === null || ahead.length === 0) return '';
  const command = stackRollbackCommand(state, stack);
  return `; the stack has two releases, since ${fewOf(
    ahead.map((one) => one.service),
    3,
  )} got the new one: \`${command}\` undoes that deploy`;
}
