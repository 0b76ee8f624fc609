/** Probes a front page and judges its answer (rules C57, E24). */

import { type PageAnswer, works } from '../../../protocol/base/formats/probed.ts';
import type { Target } from '../../../protocol/views/queries/front-pages.ts';
import { MADE_UP_NAME, probe } from './probe.ts';

export const ANSWER_MS = 5_000;
/** A published port that speaks another protocol may never answer, and would delay each deploy. */
export const PORT_ANSWER_MS = 2_000;

/** `hasWorked`: the page worked in the old version. */
export async function judgePage(
  endpoint: string,
  page: Target,
  hasWorked: boolean,
  ms = ANSWER_MS,
): Promise<PageAnswer> {
  const { status, to, flaw } = await probe(endpoint, page, ms);
  const isRejected = page.route && (await rejectsName(endpoint, page, status, hasWorked));
  return { status, to, flaw: isRejected ? 'rejected' : flaw };
}

/** Servers for WebSockets or S3 always answer 400, and private sites 403, so the status alone proves nothing. */
async function rejectsName(
  endpoint: string,
  page: Target,
  status: number,
  hasWorked: boolean,
): Promise<boolean> {
  if (status === 421 || (status === 400 && hasWorked)) return true;
  if (status !== 400 && status !== 403) return false;
  const askAs = (name: string) => probe(endpoint, { ...page, name }, ANSWER_MS);
  const local = await askAs('localhost');
  return works(local) && local.status !== status && (await askAs(MADE_UP_NAME)).status === status;
}
