/** The operation that gives the lost volumes of a stack their newest data, by the other procedures. */

import { z } from 'zod';
import type { RecoveryPlan } from '../../../protocol/base/contract/recovery.ts';
import type { Caller } from '../../../protocol/base/contract/rights.ts';
import { failure } from '../../../protocol/base/failures/errors.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import type { Command } from '../../../protocol/base/input.ts';
import type { State } from '../../../protocol/base/state.ts';
import { refuseHandover } from '../../../protocol/model/volumes/handover.ts';
import { anonymousUseOf, volumeLabel } from '../../../protocol/model/volumes/of-slot.ts';
import { hasLostHome, lostCompanionVolumes } from '../../../protocol/model/volumes/recoveries.ts';
import { standbysOf } from '../../../protocol/model/volumes/standbys.ts';
import type { RecoveryStep, StackRecovery } from '../../../protocol/views/backups/recovery.ts';
import { withoutRecoveryAdvice } from '../../../protocol/views/problems/data-fixes.ts';
import { ApiError } from '../../base/api-error.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import { calledHostOf } from '../../between/calls/reach.ts';
import type { LocalApi, RouteRequest } from '../../between/operations/own-routes.ts';
import type { PlannedOperation } from '../../between/operations/registry.ts';
import { validateBody } from '../../features/inputs/body.ts';
import { orFail } from '../../features/inputs/or-fail.ts';
import { type ApiAnswer, submitCommand } from '../../loop/core.ts';
import { failOverByHand } from '../standby/fail-over.ts';
import { checkRestoreHost } from './data.ts';
import { fillVolume } from './fill.ts';
import {
  lookForRecovery,
  plannedNamesOf,
  type RecoveryContext,
  type VolumeInBackup,
} from './recovery-plan.ts';
import { type RestoreRun, restoreImages, type StackBackup } from './steps.ts';

const recoverBody = z.strictObject({ accepted: z.record(z.string(), z.number().nullable()).optional() });

interface RecoveryRun extends RestoreRun {
  member: RecoveryContext;
  caller: Caller;
  recovery: StackRecovery;
  backups: ReadonlyMap<string, VolumeInBackup>;
  /** the volumes that have got the files of a backup */
  filled: string[];
}

export function beginRecovery(
  member: RecoveryContext,
  { params: { stack = '' }, body, caller }: RouteRequest,
  routes: LocalApi,
): PlannedOperation<ApiAnswer<RecoveryPlan>> {
  const { accepted } = validateBody(recoverBody, body ?? {});
  return {
    title: `recover ${stack}`,
    about: { action: 'recovery', name: stack },
    isCancellable: true,
    shortfall: ({ data: { waiting } }) =>
      waiting.length === 0
        ? null
        : failure(
            'NOT_RUNNING',
            `${waiting[0]!.mountedAt ?? waiting[0]!.name} is still waiting for its data`,
          ),
    async run(report, cancelled) {
      const { recovery, backups, ofImages, plan } = await lookForRecovery(member, stack);
      cancelled.throwIfAborted();
      if (accepted) refuseGreaterLoss(plan, accepted);
      const run: RecoveryRun = {
        member,
        routes,
        dryRun: false,
        report,
        cancelled,
        caller,
        recovery,
        backups,
        filled: [],
      };
      if (ofImages) await restoreLostImages(run, ofImages, plan);
      const [first = [], ...others] = recovery.groups.toSorted(
        (a, b) => urgencyOf(run, a) - urgencyOf(run, b),
      );
      // A task that starts empty follows the data of its stack, so some of that must be in place (rule D32).
      await startEmpty(run, (state, volume) => lostCompanionVolumes(state, volume).length > 0);
      await recoverGroup(run, first, plan);
      await startEmpty(run);
      for (const steps of others) await recoverGroup(run, steps, plan);
      return { data: plan };
    },
  };
}

function refuseGreaterLoss({ volumes }: RecoveryPlan, accepted: Record<string, number | null>): void {
  const worse = volumes.find(
    ({ name, until }) => !Object.hasOwn(accepted, name) || (until ?? 0) < (accepted[name] ?? 0),
  );
  if (!worse) return;
  throw new ApiError(
    'BUSY',
    `nothing was changed, since ${worse.mountedAt ?? worse.name} would now lose ${worse.loses ?? 'its host'}: repeat the command for a new plan`,
  );
}

/**
 * A restore may take hours, so it comes last. But an automatic failover takes along all standbys of one sync,
 * and gives up the stack's anonymous volumes. So a volume that would lose its newest data by that is first.
 */
function urgencyOf({ member }: RecoveryRun, steps: RecoveryStep[]): number {
  const isAtRisk = ({ kind, volume }: RecoveryStep): boolean =>
    kind !== 'standby' &&
    member.loop.read(
      (state) => standbysOf(state, volume).length > 0 || anonymousUseOf(state, volume) !== undefined,
    );
  if (steps.some(isAtRisk)) return 0;
  return steps.some(({ kind }) => kind === 'backup') ? 2 : 1;
}

const decide = ({ member, caller }: RecoveryRun, command: Command): Promise<unknown> =>
  submitCommand(member, { ...command, caller: caller.name, user: caller.user });

async function startEmpty(run: RecoveryRun, isDue = (_state: State, _volume: string) => true): Promise<void> {
  // Its host may have returned meanwhile.
  for (const { volume, host, since } of run.recovery.empty)
    if (run.member.loop.read((state) => hasLostHome(state, volume) && isDue(state, volume)))
      await decide(run, { command: 'forgetVolume', volume, host, dataAt: since });
}

/** A failover or a revert needs the other volumes of its tasks in place. */
const ORDER = ['backup', 'copy', 'aside', 'standby'];

/** A failure leaves the rest of the group waiting, and does not hold the other groups back. */
async function recoverGroup(run: RecoveryRun, steps: RecoveryStep[], plan: RecoveryPlan): Promise<void> {
  const { member, cancelled } = run;
  const isLost = ({ volume }: RecoveryStep): boolean =>
    member.loop.read((state) => hasLostHome(state, volume));
  try {
    // A bind mount that lies in another one comes after it.
    const sorted = steps.toSorted(
      (a, b) => ORDER.indexOf(a.kind) - ORDER.indexOf(b.kind) || (a.volume < b.volume ? -1 : 1),
    );
    for (const step of sorted) {
      cancelled.throwIfAborted();
      // Its host may have returned, or an earlier step may have taken it along.
      if (isLost(step)) await carryOut(run, step, steps);
    }
  } catch (error) {
    if (cancelled.aborted) throw error;
    const names = steps.filter(isLost).map(({ volume }) => volume);
    plan.volumes = plan.volumes.filter(({ name }) => !names.includes(name));
    for (const name of names) {
      const { fixes } = member.loop.read((state) => withoutRecoveryAdvice(state, name));
      plan.waiting.push({
        ...member.loop.read((state) => plannedNamesOf(state, name)),
        why: firstLineOf(error),
        fixes,
      });
    }
  }
}

/** Lists the volumes that are still lost, and whose newest data is not a standby on this host. */
function sparedByFailover({ member, recovery }: RecoveryRun, host: HostId): string[] {
  const others = recovery.groups.flat().filter((step) => step.kind !== 'standby' || step.host !== host);
  const names = [...others, ...recovery.waiting].map(({ volume }) => volume);
  return member.loop.read((state) => names.filter((name) => hasLostHome(state, name)));
}

async function carryOut(run: RecoveryRun, step: RecoveryStep, group: RecoveryStep[]): Promise<unknown> {
  const { member, caller, report, cancelled, filled } = run;
  const { volume, kind, host, aside, setsAside } = step;
  const label = member.loop.read((state) => volumeLabel(state, volume));
  report({ step: `recovering ${label} on ${calledHostOf(member, host).name}` });
  orFail(member.loop.read((state) => refuseHandover(state, volume, host)));
  if (kind === 'standby')
    return failOverByHand(member, {
      command: 'takeOver',
      volume,
      host,
      spared: sparedByFailover(run, host),
      caller: caller.name,
      user: caller.user,
    });
  if (kind === 'copy') {
    await decide(run, { command: 'useVolume', volume, host, isThere: true, dataAt: step.until ?? 0 });
    return decide(run, { command: 'volumeRestored', volume, since: step.until ?? 0, rejectsNothing: true });
  }
  if (aside !== undefined)
    return decide(run, {
      command: 'revertVolume',
      volume: aside,
      only: group.flatMap((one) => one.aside ?? []),
    });
  const backup = run.backups.get(volume)!;
  checkRestoreHost(member, backup, volume, host);
  const isInner = group.some(
    (outer) => filled.includes(outer.volume) && volume.startsWith(`${outer.volume}/`),
  );
  const mayReplace = setsAside || isInner;
  const fill = { ...backup, volume, host, isInner, mayReplace, rejectsNothing: true, reportsLoss: true };
  for (const note of await fillVolume(member, fill, report, cancelled)) report({ note });
  filled.push(volume);
  return submitCommand(member, { command: 'renewBackups', restored: [volume] });
}

/** A failure does not hold the volumes back. */
async function restoreLostImages(run: RecoveryRun, backup: StackBackup, plan: RecoveryPlan): Promise<void> {
  try {
    await restoreImages(run, backup);
  } catch (error) {
    if (run.cancelled.aborted) throw error;
    plan.notes.push(firstLineOf(error));
  }
}
