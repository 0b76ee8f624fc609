/** Visits a new version's container by its domains, which a health check at `localhost` does not prove (rule C57). */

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
async function pageFault(address: string, page: FrontPage): Promise<string | null> {
  const answer = await judgePage(`${address}:${page.port}`, page, true);
  if (!answer.flaw) return null;
  const before = await Promise.all(page.serving.map((endpoint) => judgePage(endpoint, page, false)));
  return before.some(works) ? `${flawText(page.url, answer)}, unlike the running version` : null;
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
    ...pages.map((page) => pageFault(address, page)),
  ]);
  return faults.find(Boolean) ?? null;
}

/** Tells a fault that lasts, and null once there is none. A container that is left running may still recover. */
export async function visitUntilWell(
  visit: () => FirstVisit | null,
  signal: AbortSignal,
  tell: (fault: string | null) => void,
): Promise<void> {
  for (let tries = 1; !signal.aborted; tries++) {
    const fault = await firstVisitFault(visit());
    if (signal.aborted) return;
    if (fault === null) return tell(null);
    if (tries === MIN_REJECTIONS) tell(`${fault} ${IF_INTENDED}`);
    await delay(tries < MIN_REJECTIONS ? AGAIN_MS : AFTER_FAULT_MS, signal, false);
  }
}
