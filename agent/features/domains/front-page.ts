/** Probes a front page and judges its answer (rules C57, E24). */

import { type FrontPageResponse, isFrontPageWorking } from '../../../protocol/base/formats/probed.ts';
import type { VisitorRequest } from '../../../protocol/views/queries/front-pages.ts';
import { FAKE_DOMAIN, probeHttp } from './probe.ts';

export const FRONT_PAGE_TIMEOUT_MS = 5_000;
/** A published port that speaks another protocol may never answer, and would delay each deploy. */
export const PORT_FRONT_PAGE_TIMEOUT_MS = 2_000;

/** `hasWorked`: the page worked in the old version. */
export async function judgeFrontPage(
  endpoint: string,
  page: VisitorRequest,
  hasWorked: boolean,
  ms = FRONT_PAGE_TIMEOUT_MS,
): Promise<FrontPageResponse> {
  const { status, to, flaw } = await probeHttp(endpoint, page, ms);
  const isRejected = page.route && (await rejectsName(endpoint, page, status, hasWorked));
  return { status, to, flaw: isRejected ? 'rejected' : flaw };
}

/**
 * Servers for WebSockets or S3 always answer 400, and private sites 403, so the status alone proves nothing.
 */
async function rejectsName(
  endpoint: string,
  page: VisitorRequest,
  status: number,
  hasWorked: boolean,
): Promise<boolean> {
  if (status === 421 || (status === 400 && hasWorked)) return true;
  if (status !== 400 && status !== 403) return false;
  const askAs = (name: string) => probeHttp(endpoint, { ...page, name }, FRONT_PAGE_TIMEOUT_MS);
  const local = await askAs('localhost');
  return isFrontPageWorking(local) && local.status !== status && (await askAs(FAKE_DOMAIN)).status === status;
}
