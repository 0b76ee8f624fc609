/**
 * Visits a new version's container at its front pages, which a health check at `localhost` does not prove
 * (rule C57).
 */

import { WATCH_REQUESTS_HINT } from '../../../protocol/base/formats/check.ts';
import {
  describePageFlaw,
  isFrontPageWorking,
  NO_HTTP_STATUS,
} from '../../../protocol/base/formats/probed.ts';
import type { ServedFrontPage } from '../../../protocol/views/queries/front-pages.ts';
import type { PreTrafficCheck } from '../../../protocol/views/queries/pre-traffic-check.ts';
import type { AuthServiceTest } from '../../../protocol/views/queries/visits.ts';
import { delay } from '../../base/waiting.ts';
import { probeTcp } from '../../drivers/mesh/probe.ts';
import { judgeFrontPage } from '../domains/front-page.ts';
import { probeHttp } from '../domains/probe.ts';
import { diagnoseSignInService } from '../domains/visit.ts';
import { PAGE_FLAW_STREAK } from './page-watch.ts';
import { PORT_PROBE_MS } from './watches.ts';

const MIGRATE_FIRST_HINT = 'if it needs a migration, run that first, as a job or with `shoal compose run`';
const AFTER_FAULT_MS = 5_000;
const AGAIN_MS = 1_000;
/** A slow page gets this long before it counts as silent. */
const SILENCE_MS = 30_000;

export interface PreTrafficFault {
  text: string;
  /** how long after the first visit it may still go away by itself */
  allowedMs: number;
}

const pageName = ({ route, url, port }: ServedFrontPage): string =>
  route ? url : `the front page at port ${port}`;

async function worksInOldVersion(page: ServedFrontPage, ms?: number): Promise<boolean> {
  const answers = await Promise.all(
    page.serving.map((endpoint) => judgeFrontPage(endpoint, page, false, ms)),
  );
  return answers.some(isFrontPageWorking);
}

/** Finds a container that accepts connections, and leaves a request unanswered. */
async function silenceFault(
  address: string,
  page: ServedFrontPage,
  visit: PreTrafficCheck,
): Promise<PreTrafficFault | null> {
  if ((await probeTcp(address, page.port, PORT_PROBE_MS)) !== 'open') return null;
  const { isTimedOut } = await probeHttp(`${address}:${page.port}`, page, SILENCE_MS);
  if (!isTimedOut || !(await worksInOldVersion(page, SILENCE_MS))) return null;
  const text = `${pageName(page)} does not answer within ${SILENCE_MS / 1_000} s, unlike the running version`;
  return { text, allowedMs: visit.silentMs };
}

/** Only a change counts, since servers for WebSockets or S3 answer 400 in every version. */
async function pageFault(
  address: string,
  page: ServedFrontPage,
  visit: PreTrafficCheck,
): Promise<PreTrafficFault | null> {
  const answer = await judgeFrontPage(`${address}:${page.port}`, page, true);
  if (answer.status === NO_HTTP_STATUS) return silenceFault(address, page, visit);
  const isFlawed = page.route !== undefined && answer.flaw !== undefined;
  const isError = answer.status === 500;
  if (!isFlawed && !isError) return null;
  const text = describePageFlaw(pageName(page), answer);
  const allowedMs = isFlawed ? 0 : visit.warmUpMs;
  const advice = isFlawed ? '' : `; ${MIGRATE_FIRST_HINT}`;
  if (await worksInOldVersion(page))
    return { text: `${text}, unlike the running version${advice}`, allowedMs };
  return isError && visit.isRetry ? { text, allowedMs } : null;
}

async function signInFault(address: string, target: AuthServiceTest): Promise<PreTrafficFault | null> {
  const { isForAnyName } = await diagnoseSignInService({
    ...target,
    endpoints: [`${address}:${target.ask.port}`],
  });
  return isForAnyName ? { text: 'this version of the sign-in service admits everybody', allowedMs: 0 } : null;
}

/**
 * Returns the most urgent fault. An agent that cannot reach the container finds none, and so holds no update
 * up.
 */
export async function findPreTrafficFault(visit: PreTrafficCheck | null): Promise<PreTrafficFault | null> {
  if (!visit?.address) return null;
  const { address, pages, signIns } = visit;
  const faults = await Promise.all([
    ...signIns.map((target) => signInFault(address, target)),
    ...pages.map((page) => pageFault(address, page, visit)),
  ]);
  return faults.filter((fault) => fault !== null).sort((a, b) => a.allowedMs - b.allowedMs)[0] ?? null;
}

/**
 * Repeats the first visit. Reports each fault that lasts, and null once there is none. A container that is
 * left running may still recover.
 */
export async function repeatPreTrafficCheck(
  visit: () => PreTrafficCheck | null,
  signal: AbortSignal,
  tell: (fault: string | null) => void,
): Promise<void> {
  const begunAt = performance.now();
  let told: string | undefined;
  for (let tries = 1; !signal.aborted; tries++) {
    const fault = await findPreTrafficFault(visit());
    if (signal.aborted) return;
    if (fault === null) return tell(null);
    const isLasting = tries >= PAGE_FLAW_STREAK && performance.now() - begunAt >= fault.allowedMs;
    if (isLasting && fault.text !== told) {
      told = fault.text;
      tell(`${fault.text} ${WATCH_REQUESTS_HINT}`);
    }
    await delay(isLasting ? AFTER_FAULT_MS : AGAIN_MS, signal, false);
  }
}
