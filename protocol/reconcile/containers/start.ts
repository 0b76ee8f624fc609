/** Has the container of a task started, once all gates let it pass. */

import { type ClaimWork, setClaimWorkPhase } from '../../auction/claims/work.ts';
import { ownClaim, updateClaim } from '../../auction/claims/write.ts';
import { releaseClaim } from '../../auction/placement/auction.ts';
import { dropFinalMarks } from '../../auction/standby/final.ts';
import type { Effect } from '../../base/effect.ts';
import type { ContainerPlan } from '../../base/engine.ts';
import { invariant } from '../../base/invariants.ts';
import { requestFromEngine, type State } from '../../base/state.ts';
import type { Service } from '../../model/services/read.ts';
import { namesMaskedFromDocker } from '../../network/dns/reserved-names.ts';
import { overlayAttachmentOf } from '../../network/overlay/address.ts';
import { secondaryResolver } from '../../network/overlay/spare-resolver.ts';
import { isBidding } from '../../rows/records/claim.ts';
import { checkStartGates } from './gates/index.ts';
import { joinedContainers } from './joined.ts';
import { containerPlan } from './plan.ts';
import { serviceForTask } from './put-back.ts';
import { containerToResume } from './resume.ts';
import { beginScheduledRun } from './runs.ts';

const MAX_STARTS = 16;

/** True if further starts have to wait for another step (rule R21). */
export function isStartBatchFull(effects: Effect[]): boolean {
  let starts = 0;
  return effects.some((one) => one.kind === 'engine' && one.op.op === 'start' && ++starts === MAX_STARTS);
}

export function startIfGatesPass(state: State, wanted: Service, work: ClaimWork): void {
  if (isStartBatchFull(state.out.effects)) {
    work.dueAt = state.now + 1;
    return;
  }
  const service = serviceForTask(state, wanted, work);
  const claim = ownClaim(state, work);
  let made: ContainerPlan | undefined;
  const plan = (): ContainerPlan => {
    made ??= containerPlan(state, service, work, joinedContainers(state, service, work.slot) ?? []);
    return made;
  };
  const verdict = checkStartGates(state, { service, work, claim, plan });
  work.awaited = verdict !== 'go' && 'awaited' in verdict ? verdict.awaited : undefined;
  if (verdict === 'go') start(state, service, work, planToResume(state, service, work) ?? plan());
  else if (claim && 'release' in verdict) releaseClaim(state, claim, verdict.release);
  else if (claim && 'wait' in verdict && verdict.wait.kind !== claim.body.reason?.kind)
    updateClaim(state, claim, { reason: verdict.wait });
}

/**
 * The task takes the name of its stopped container only now, or that container's end would count as a crash.
 */
function planToResume(state: State, service: Service, work: ClaimWork): ContainerPlan | undefined {
  const kept = containerToResume(state, work);
  if (!kept) return undefined;
  work.container = kept.name;
  work.resumes = { endedAt: kept.endedAt, at: Math.floor(state.wall) };
  return {
    ...containerPlan(state, service, work, joinedContainers(state, service, work.slot) ?? []),
    isKept: true,
  };
}

function start(state: State, service: Service, work: ClaimWork, plan: ContainerPlan): void {
  const claim = ownClaim(state, work);
  invariant(!isBidding(claim?.body), 'a slot is taken before its container starts');
  setClaimWorkPhase(work, 'starting');
  dropFinalMarks(state, work.slot);
  beginScheduledRun(state, service, work);
  const attach = claim && overlayAttachmentOf(state, service, claim, plan.isKept && claim.body.kept?.address);
  if (attach?.address && claim?.body.container === null)
    updateClaim(state, claim, { address: attach.address });
  // The container may ask for names and connect in its first moment (rule N11).
  if (attach?.address && attach.address !== claim?.body.address) state.dirty.slots.add(work.slot);
  work.address = attach?.address;
  const spare = plan.dns.length > 0 ? secondaryResolver(state) : [];
  const container = attach
    ? {
        ...plan,
        attach: { ...attach, leftNames: namesMaskedFromDocker(state, service) },
        dns: [...plan.dns, ...spare],
      }
    : plan;
  requestFromEngine(state, plan.claim, { op: 'start', container });
}
