/**
 * Runs a drill: makes a clone from backups or standbys, waits until it is healthy, runs the checks, and
 * removes it.
 */

import { desiredSlots, servingClaim } from '../../../protocol/auction/slots/slots.ts';
import type { DrillOptions, DrillResult } from '../../../protocol/base/contract/clones.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { elideMiddle } from '../../../protocol/base/text/shorten.ts';
import { DRILL_TIMEOUT_MS } from '../../../protocol/base/words/clones.ts';
import type { ActionOutcome } from '../../../protocol/control/duties/duty.ts';
import type { DrillAction } from '../../../protocol/control/duties/types/drill.ts';
import { liveHosts } from '../../../protocol/membership/verdict/view.ts';
import { isOperator } from '../../../protocol/model/objects/readers.ts';
import { loadObjects } from '../../../protocol/model/objects/store.ts';
import {
  drillResultType,
  MAX_DRILL_ERROR_LENGTH,
} from '../../../protocol/model/objects/types/drill-result.ts';
import { scheduleNow } from '../../../protocol/model/schedules/ticks.ts';
import { hasJobMode } from '../../../protocol/model/services/parts.ts';
import { drillPlans, drillStackName, stackCreatedAt } from '../../../protocol/views/clone/drills.ts';
import { type ClonePlan, matchesNameInStack } from '../../../protocol/views/clone/plan.ts';
import { nameInClone } from '../../../protocol/views/clone/spec.ts';
import { answerFreshness } from '../../../protocol/views/queries/hosts.ts';
import { ApiError } from '../../base/api-error.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import { withTimeout } from '../../base/waiting.ts';
import { calledHostOf } from '../../between/calls/reach.ts';
import type { OperationRegistry } from '../../between/operations/registry.ts';
import { submitCommand } from '../../loop/core.ts';
import { untilRunning } from '../replace-compose/watch.ts';
import { type CloneRun, findUnrecordedVolumes, makeClone, planCloneOrThrow } from './make.ts';
import { removeDrill } from './remove.ts';
import { askCloneStep, type CloneStepContext } from './steps.ts';

/** The data is thrown away, so no task needs time to stop. */
const STOP_NANOS = 1_000_000_000;

const failed = (message: string): ApiError => new ApiError('NOT_RUNNING', message);
const busy = (stack: string, host: string): ApiError =>
  new ApiError('BUSY', `${host} is running or removing a drill of ${stack}: wait for it to finish`);

/**
 * Throws if another host runs a drill of the stack. The caller has registered its own drill first, so two
 * drills that begin together cannot both go on.
 */
async function expectNoOther(member: CloneStepContext, stack: string): Promise<void> {
  const others = member.loop.read((state) =>
    liveHosts(state).filter((host) => host !== state.self && isOperator(state, host)),
  );
  const answers = await Promise.all(others.map((host) => askCloneStep(member, host, { step: 'drills' })));
  const other = others.find((_, at) => answers[at]?.stacks.includes(stack));
  if (other !== undefined) throw busy(stack, calledHostOf(member, other).name);
}

/** Returns the commands by the names of the clone's services. */
function checksOf(
  member: CloneStepContext,
  stack: string,
  as: string,
  { specs }: ClonePlan,
  { check = {} }: DrillOptions,
) {
  const services = member.loop.read((state) =>
    [...state.services.values()].filter((one) => one.stack === stack),
  );
  return Object.entries(check).map(([name, command]) => {
    const service = services.find((one) => matchesNameInStack(stack, name, one.name));
    const spec = service && specs.find(({ Name }) => Name === nameInClone(as, service));
    if (spec && !hasJobMode(spec)) return { name, service: spec.Name, command };
    throw new ApiError(
      'BAD_REQUEST',
      `the check for ${name} cannot run: the drill has no service of that name, or that service is a job`,
    );
  });
}

/** Returns the number of tasks that have passed. */
async function runCheck(
  work: CloneRun,
  check: ReturnType<typeof checksOf>[number],
  timeoutMs: number,
): Promise<number> {
  const { member, report, signal } = work;
  const { name, command } = check;
  const claims = member.loop.read((state) => {
    const service = [...state.services.values()].find((one) => one.name === check.service);
    return service ? desiredSlots(state, service).map((slot) => servingClaim(state, slot)) : [];
  });
  report({ step: `running the check in ${name}` });
  for (const claim of claims.length > 0 ? claims : [undefined]) {
    const container = claim?.body.container;
    if (!container) throw failed(`the check cannot run, because a task of ${name} is not running`);
    const stop = AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]);
    const late = () =>
      signal.reason ?? failed(`the check in ${name} did not finish within ${timeoutMs / 1_000} s`);
    const asked = askCloneStep(member, claim.row.origin, { step: 'check', container, command }, report, stop);
    const { code, output } = await withTimeout(asked, stop, late);
    if (code !== 0) throw failed(`the check in ${name} exited with code ${code}${output && `: ${output}`}`);
    if (output !== '') report({ output: `${name} | ${output}` });
  }
  return claims.length;
}

const quickToStop = ({ TaskTemplate, ...spec }: ServiceSpec): ServiceSpec => ({
  ...spec,
  TaskTemplate: {
    ...TaskTemplate,
    ContainerSpec: { ...TaskTemplate.ContainerSpec, StopGracePeriod: STOP_NANOS },
  },
});

async function prove(work: CloneRun, stack: string, as: string, choice: DrillOptions): Promise<DrillResult> {
  const { member, report, signal } = work;
  const { timeoutMs = DRILL_TIMEOUT_MS } = choice;
  const plan = planCloneOrThrow(member, stack, as, choice);
  const checks = checksOf(member, stack, as, plan, choice);
  // A host that was down at the end of an earlier drill still has its volumes.
  for (const { name, host } of await findUnrecordedVolumes(member, plan.volumes))
    await askCloneStep(member, host, { step: 'remove', volume: name });
  const [startedAt, began] = [Date.now(), performance.now()];
  const { data: clone } = await makeClone(work, stack, as, { ...plan, specs: plan.specs.map(quickToStop) });
  report({ step: `starting the stack ${as}` });
  await untilRunning(member, clone.services, { timeoutMs, watchesAll: false }, report, signal).catch(
    (error) => {
      throw signal.reason ?? failed(firstLineOf(error));
    },
  );
  const recoveredMs = Math.round(performance.now() - began);
  let passed = 0;
  for (const check of checks) passed += await runCheck(work, check, timeoutMs);
  const { volumes, notes } = clone;
  const dataAgeMs = Math.max(0, ...volumes.map(({ takenAt }) => startedAt - Date.parse(takenAt)));
  if (passed === 0)
    notes.push('a healthy service may still have wrong data: add a check to the drill to verify the data');
  return { stack, volumes, notes, recoveredMs, dataAgeMs, checks: passed };
}

/** Runs `work` with the stack name that drills of `stack` use. Throws if a host runs such a drill now. */
async function alone<T>(
  member: CloneStepContext,
  stack: string,
  work: (as: string) => Promise<T>,
): Promise<T> {
  const { drilled } = member.locks;
  if (drilled.has(stack)) throw busy(stack, 'this host');
  drilled.add(stack);
  try {
    await expectNoOther(member, stack);
    return await work(drillStackName(member.identity.mesh, stack));
  } finally {
    drilled.delete(stack);
  }
}

const drillOnce = (work: CloneRun, stack: string, choice: DrillOptions): Promise<DrillResult> =>
  alone(work.member, stack, async (as) => {
    const { member, report } = work;
    const [left] = await removeDrill(member, as);
    if (left) throw failed(`an earlier drill left data behind: ${left}`);
    try {
      return await prove(work, stack, as, choice);
    } finally {
      report({ progress: [`removing ${as}`] });
      for (const note of await removeDrill(member, as)) report({ note });
    }
  });

async function store(member: CloneStepContext, name: string, value: object): Promise<void> {
  const { type } = drillResultType;
  const exists = (stack: string): boolean =>
    member.loop.read((state) => Number.isFinite(stackCreatedAt(state, stack)));
  for (const old of member.loop.read((state) => loadObjects(state, drillResultType)))
    if (!exists(old.name)) await submitCommand(member, { command: 'removeObject', type, name: old.name });
  if (exists(name)) await submitCommand(member, { command: 'putObject', type, name, value });
}

const isBusy = (error: unknown): boolean => error instanceof ApiError && error.failure.code === 'BUSY';

/**
 * `given` overrides the stack's drill settings. A drill with overrides tests something else than the
 * scheduled drills, so it does not replace their stored result (rule Q6).
 */
export async function runDrill(work: CloneRun, stack: string, given: DrillOptions): Promise<DrillResult> {
  const { member, signal } = work;
  const settings = member.loop.read(drillPlans).find(({ name }) => name === stack)?.settings;
  const counts = settings?.schedule === undefined || Object.keys(given).length === 0;
  const at = Math.ceil(member.loop.read(scheduleNow));
  const drill = await drillOnce(work, stack, { ...settings, ...given }).catch(async (error) => {
    const isCancelled = signal.reason instanceof ApiError;
    if (counts && !isCancelled && !isBusy(error))
      await store(member, stack, {
        at,
        figures: null,
        error: elideMiddle(firstLineOf(error), MAX_DRILL_ERROR_LENGTH),
      });
    throw error;
  });
  const { recoveredMs, dataAgeMs, checks } = drill;
  if (counts) await store(member, stack, { at, figures: { recoveredMs, dataAgeMs, checks }, error: null });
  return drill;
}

/** The duty tries again only if no result was stored. */
export async function actOnDrill(
  member: CloneStepContext & { operations: OperationRegistry },
  { stack }: DrillAction,
  signal: AbortSignal,
): Promise<ActionOutcome<null>> {
  const resultId = () =>
    member.loop.read((state) => loadObjects(state, drillResultType).find(({ name }) => name === stack)?.id);
  const before = resultId();
  const ended = Promise.withResolvers<DrillResult>();
  async function run(report: CloneRun['report']) {
    ended.resolve(runDrill({ member, caller: null, report, signal }, stack, {}));
    return { data: await ended.promise, freshness: member.loop.read(answerFreshness) };
  }
  // It cannot be cancelled, since the duty would begin it again.
  const about = { action: 'drill', name: stack } as const;
  member.operations.begin({ title: `drill ${stack}`, about, isCancellable: false, run }, null);
  const error = await ended.promise.then(() => null, firstLineOf);
  return error === null || resultId() !== before
    ? { ok: true, result: null }
    : { ok: false, error, retryAfterMs: 60_000 };
}

/** Removes what an earlier drill has left. A drill that still runs does that itself. */
export async function removeDrillLeftovers(
  member: CloneStepContext,
  { stack }: DrillAction,
): Promise<ActionOutcome<null>> {
  const [left] = await alone(member, stack, (as) => removeDrill(member, as)).catch((error) => {
    if (isBusy(error)) return [];
    throw error;
  });
  return left ? { ok: false, error: left } : { ok: true, result: null };
}
