/** Tells whether a stack serves again after a failover, an undo or a recovery. */

import { runningClaims } from '../../auction/slots/slots.ts';
import { taskName } from '../../auction/slots/task-name.ts';
import type { FailoverProgress } from '../../base/contract/failovers.ts';
import type { State } from '../../base/state.ts';
import { hlcWall, type Millis } from '../../base/time.ts';
import { isStopped, type Service } from '../../model/services/read.ts';
import { failoverArgOfService } from '../../model/volumes/failover-name.ts';
import { domainsOf } from '../../network/domains/routes.ts';
import { type ClaimBody, LATE_CRASH_MS } from '../../rows/records/claim.ts';
import { entriesOf } from '../../rows/records/table.ts';
import { failingRequestsProblem } from '../problems/requests-fail.ts';
import { unlistenedRoutePorts } from '../queries/closed-ports.ts';
import { failoverProgress } from '../queries/failover.ts';
import { describePageError } from '../queries/front-pages.ts';
import { newerValuesCause } from '../queries/newer-values.ts';
import { frontPageProbeResults } from '../queries/probed.ts';
import { claimAgeMs } from '../queries/update.ts';
import { repeatedCrashes } from '../trial/crashes.ts';
import { whyAwaitingProbe } from './front-page.ts';

/** An app that has outlived its database answers with errors until it has connected again. */
const RECONNECT_MS = 30_000;

function whyVisitorsFail(state: State, service: Service): string | undefined {
  const failed = frontPageProbeResults(state, service).find(({ answer }) => answer.flaw === 'server-error');
  const [alarm] = domainsOf(state)
    .filter(({ routes }) => routes.some((route) => route.service.id === service.id))
    .flatMap((domain) => failingRequestsProblem(state, domain) ?? []);
  const why = failed ? describePageError(service.name, failed.page, failed.answer.status) : alarm?.text;
  const older = why && newerValuesCause(state, service);
  return older ? `${why}; ${older.text}` : why;
}

/** Returns how long a task must have run before it counts as working. */
function provingMs(state: State, service: Service, { isChecked, lastExit }: ClaimBody): Millis {
  // Many workers end on purpose after each piece of work, so they never run for long.
  if (lastExit?.cleanEnds) return 0;
  if (repeatedCrashes(state, service)?.isSlow === false) return LATE_CRASH_MS;
  return isChecked ? 0 : state.config.tunables.laterTaskMs;
}

function whyUnproven(state: State, service: Service): string | undefined {
  const young = runningClaims(state, service).find(
    (claim) => !claim.body.finished && claimAgeMs(state, claim) < provingMs(state, service, claim.body),
  );
  if (!young) return undefined;
  const { lastExit } = young.body;
  return `${taskName(state, young.row.id)} has only just started${lastExit ? ` again (${lastExit.text})` : ''}`;
}

export function switchedStackProgress(state: State, stack: string, noted?: string[]): FailoverProgress {
  const ofTasks = failoverProgress(state, stack, noted);
  if (ofTasks.waitsFor !== null) return ofTasks;
  const services = [...state.services.values()].filter(
    (one) => failoverArgOfService(one) === stack && !isStopped(one) && !one.schedule,
  );
  const [closed] = services.flatMap((one) => unlistenedRoutePorts(state, one));
  if (closed) return { ...ofTasks, waitsFor: closed.text, hasFailed: closed.isLasting };
  const [awaited] = services.flatMap((one) => whyAwaitingProbe(state, one) ?? []);
  if (awaited) return { ...ofTasks, waitsFor: awaited };
  const [waitsFor] = services.flatMap((one) => whyVisitorsFail(state, one) ?? []);
  if (waitsFor === undefined) {
    const [unproven = null] = services.flatMap((one) => whyUnproven(state, one) ?? []);
    return { ...ofTasks, waitsFor: unproven };
  }
  const claims = services.flatMap(({ slots }) =>
    slots.flatMap((slot) => entriesOf(state.table, 'claim', slot)),
  );
  const isSettled = claims.every(({ row }) => state.wall - hlcWall(row.hlc) >= RECONNECT_MS);
  return { ...ofTasks, waitsFor, hasFailed: isSettled };
}
