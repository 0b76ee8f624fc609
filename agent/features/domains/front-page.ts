/** Requests the front page of a domain from a task, as the proxy would, and judges the answer (rules C57, E24). */

import { IF_INTENDED } from '../../../protocol/base/formats/check.ts';
import type { FrontPage } from '../../../protocol/views/queries/front-pages.ts';
import { REJECTIONS } from './rejections.ts';
import { type Answer, askHttp } from './request.ts';

const ANSWER_MS = 5_000;
/** A page that waits for its database in vain fails late. */
const STATUS_MS = 15_000;
export const MADE_UP_NAME = 'any-name.invalid';
/** A working API or a private site may answer so at its front page. */
const USUAL_REFUSALS = [401, 403, 404];
/** How Django, Starlette, ASP.NET, Flask, Rails, Vite and Nextcloud refuse a `Host` that they do not know. */
const UNKNOWN_HOST =
  /Bad Request \(400\)|DisallowedHost|Invalid host|Host \S+ is not trusted|Blocked host|allowedHosts|(un)?trusted domain/i;

/** Resolves to null without an answer. */
export function askPage(
  endpoint: string,
  page: FrontPage,
  name = page.name,
  ms = ANSWER_MS,
): Promise<Answer | null> {
  const [host, port] = endpoint.split(':');
  const headers = {
    host: name,
    'user-agent': 'shoal-check',
    'x-forwarded-host': name,
    'x-forwarded-proto': new URL(page.url).protocol.slice(0, -1),
  };
  return askHttp({ host, port, path: page.path, headers }, ms).catch(() => null);
}

const namesUnknownHost = ({ status, text }: Answer): boolean =>
  (status === 400 || status === 403) && UNKNOWN_HOST.test(text);

export function flawOf(answer: Answer, { url }: FrontPage): string | null {
  const { status, headers } = answer;
  if (REJECTIONS.includes(status) || namesUnknownHost(answer)) return `answers with status ${status}`;
  const isRedirect = status >= 300 && status < 400;
  // With its cookie, a visitor may get another answer.
  return isRedirect && headers.location === url && !headers['set-cookie'] ? 'redirects to itself' : null;
}

export async function works(endpoint: string, page: FrontPage, name = page.name): Promise<boolean> {
  const answer = await askPage(endpoint, page, name);
  if (!answer || flawOf(answer, page)) return false;
  return answer.status < 400 || USUAL_REFUSALS.includes(answer.status);
}

/** A gateway in front of a server for WebSockets also works as `localhost`, but treats a made-up name the same way. */
async function allowsOnlySomeNames(endpoint: string, page: FrontPage): Promise<boolean> {
  const [worksLocally, ofMadeUp] = await Promise.all([
    works(endpoint, page, 'localhost'),
    askPage(endpoint, page, MADE_UP_NAME),
  ]);
  return worksLocally && ofMadeUp?.status === 400;
}

/**
 * Judges a page that has no earlier version to compare with. Servers for WebSockets or S3 always answer 400, so that
 * status counts only if it is about the name. Null: the page is well. Undefined: the task does not answer.
 */
export async function servedPageFault(page: FrontPage): Promise<string | null | undefined> {
  const [endpoint = ''] = page.serving;
  const answer = await askPage(endpoint, page);
  if (!answer) return undefined;
  const flaw = flawOf(answer, page);
  if (flaw === null) return null;
  const isUnexplained = answer.status === 400 && !namesUnknownHost(answer);
  if (isUnexplained && !(await allowsOnlySomeNames(endpoint, page))) return null;
  const fix =
    answer.status < 400
      ? `let ${page.service} trust the header X-Forwarded-Proto`
      : `add ${page.name} to the host names that ${page.service} allows`;
  return `${page.url} ${flaw}: ${fix} ${IF_INTENDED}`;
}

/** Returns the status of each page, or null without an answer. */
export async function statusesOf(pages: readonly FrontPage[], ms = STATUS_MS): Promise<(number | null)[]> {
  const answers = await Promise.all(pages.map((page) => askPage(page.serving[0] ?? '', page, page.name, ms)));
  return answers.map((answer) => answer?.status ?? null);
}
