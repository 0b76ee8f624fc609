/** Visits a new version's container at its front pages, which a health check at `localhost` does not prove (rule C57). */

import { IF_INTENDED } from '../../../protocol/base/formats/check.ts';
import { flawText, works } from '../../../protocol/base/formats/probed.ts';
import type { FirstVisit } from '../../../protocol/views/queries/first-visit.ts';
import type { FrontPage } from '../../../protocol/views/queries/front-pages.ts';
import type { SignInTarget } from '../../../protocol/views/queries/visits.ts';
import { delay } from '../../base/waiting.ts';
import { judgePage } from '../domains/front-page.ts';
import { visitSignIn } from '../domains/visit.ts';
import { MIN_REJECTIONS } from './page-watch.ts';

const AFTER_FAULT_MS = 5_000;
const AGAIN_MS = 1_000;

/** Only a change counts, since servers for WebSockets or S3 answer 400 in every version. */
async function pageFault(address: string, page: FrontPage, visit: FirstVisit): Promise<string | null> {
  const answer = await judgePage(`${address}:${page.port}`, page, true);
  const isError = visit.warmUpMs !== undefined && answer.status === 500;
  const isFaulty = (page.route && answer.flaw) || isError;
  if (!isFaulty) return null;
  const before = await Promise.all(page.serving.map((endpoint) => judgePage(endpoint, page, false)));
  const name = page.route ? page.url : `the front page at port ${page.port}`;
  if (before.some(works)) return `${flawText(name, answer)}, unlike the running version`;
  return isError && visit.isRetry ? flawText(name, answer) : null;
}

async function signInFault(address: string, target: SignInTarget): Promise<string | null> {
  const { isForAnyName } = await visitSignIn({ ...target, endpoints: [`${address}:${target.ask.port}`] });
  return isForAnyName ? 'this version of the sign-in service admits everybody' : null;
}

/** Silence is no fault: an agent that cannot reach the container must hold no update up. */
export async function firstVisitFault(visit: FirstVisit | null): Promise<string | null> {
  if (!visit?.address) return null;
  const { address, pages, signIns } = visit;
  const faults = await Promise.all([
    ...signIns.map((target) => signInFault(address, target)),
    ...pages.map((page) => pageFault(address, page, visit)),
  ]);
  return faults.find(Boolean) ?? null;
}

/** Only status 500 gets time to warm up. */
async function isWarmingUp(visit: FirstVisit | null, sinceMs: number): Promise<boolean> {
  if (!visit || sinceMs >= (visit.warmUpMs ?? 0)) return false;
  return (await firstVisitFault({ ...visit, warmUpMs: undefined })) === null;
}

/** Tells a fault that lasts, and null once there is none. A container that is left running may still recover. */
export async function visitUntilWell(
  visit: () => FirstVisit | null,
  signal: AbortSignal,
  tell: (fault: string | null) => void,
): Promise<void> {
  const begunAt = performance.now();
  let told: string | undefined;
  for (let tries = 1; !signal.aborted; tries++) {
    const fault = await firstVisitFault(visit());
    if (signal.aborted) return;
    if (fault === null) return tell(null);
    const isLasting = tries >= MIN_REJECTIONS && !(await isWarmingUp(visit(), performance.now() - begunAt));
    if (isLasting && fault !== told) {
      told = fault;
      tell(`${fault} ${IF_INTENDED}`);
    }
    await delay(isLasting ? AFTER_FAULT_MS : AGAIN_MS, signal, false);
  }
}
