/** Sorts the lines of a proxy's log into one table of answers for each domain and path (rule E11). */

import { hash32 } from '../../../protocol/base/random.ts';
import {
  ALL_PATHS_KEY,
  countResponse,
  countResponseForm,
  deniesAccess,
  EMPTY_BODY_FORM,
  emptyStatusCounts,
  type ProxiedAnswer,
  type ResponseClass,
  type StatusCountTable,
  WITH_BODY_FORM,
} from '../../../protocol/network/domains/answers.ts';
import {
  MAX_TRACKED_URL_PATHS,
  maskUrlPathIds,
  pathPrefixKeys,
} from '../../../protocol/network/domains/paths.ts';

interface Line {
  domain: string;
  method: string;
  path: string;
  status: number;
  /** the milliseconds until a task answered; null if none did */
  waited: number | null;
  hasHung: boolean;
  /** the bytes of the body */
  size?: number | undefined;
  /** what the log keeps of the `Location` header */
  location?: string | undefined;
  origin?: Pick<ProxiedAnswer, 'upstream' | 'ageMs'> | undefined;
}

/** A server gives these statuses for a method or HTTP version that it does not know, which is no failure. */
const UNSUPPORTED = [501, 505];
const OF_GATEWAYS = [502, 503, 504];
const REJECTIONS = [400, 421];
const NOT_MODIFIED = 304;
/** Socket.IO rejects the sessions of a replaced task, but its clients connect again within this time. */
const WITHOUT_SUCCESS_MS = 3_000;
const MIN_IN_A_ROW = 5;
const MAX_PLACE_LENGTH = 200;

const placeOf = ({ domain, path }: Line): string =>
  domain + maskUrlPathIds(path.slice(0, MAX_PLACE_LENGTH).split('/', 3).join('/'));

function bodyOf({ method, status, size }: Line): string | null {
  if (status !== 200 || method === 'HEAD' || size === undefined) return null;
  return size > 0 ? WITH_BODY_FORM : EMPTY_BODY_FORM;
}

/**
 * Hashes the target of a redirect. The scheme, a trailing slash, and whether the URL is absolute make no
 * difference.
 */
function targetOf({ domain, path, location }: Line): string | null {
  const url = location === undefined ? null : URL.parse(location, `http://${domain}${path}`);
  return url && `to ${hash32(url.host + maskUrlPathIds(url.pathname).replace(/\/#|\/$/g, ''))}`;
}

export function createStatusTally() {
  /** the last good status at the first two segments of each path */
  const working = new Map<string, number>();
  /** the rejections at each domain since its last good answer */
  const runs = new Map<string, { since: number; length: number }>();
  let table = new Map<string, StatusCountTable[string]>();
  const answers: ProxiedAnswer[] = [];

  /** Notes that a path works. This also takes the lines that are not counted. */
  function learn(line: Line): void {
    if (line.waited === null || line.status >= 400) return;
    runs.delete(line.domain);
    working.set(placeOf(line), line.status);
    if (working.size > MAX_TRACKED_URL_PATHS) working.delete(working.keys().next().value ?? '');
  }

  /** The probe cannot ask a backend behind a gateway, so only visitors show that it rejects its domain. */
  function rejectsVisitors(line: Line, now: number): boolean {
    if (line.method !== 'GET' || !REJECTIONS.includes(line.status)) return false;
    const run = runs.getOrInsertComputed(line.domain, () => ({ since: now, length: 0 }));
    run.length += 1;
    const isLasting = run.length >= MIN_IN_A_ROW && now - run.since >= WITHOUT_SUCCESS_MS;
    const wasPage = (working.get(placeOf(line)) ?? 0) >= 200;
    return wasPage && (line.path === '/' || isLasting);
  }

  function classOf(line: Line, now: number): ResponseClass | null {
    const { status, waited, hasHung } = line;
    if (waited === null) return hasHung || status >= 500 ? 'none' : null;
    if (status < 300 || status === NOT_MODIFIED) return 'ok';
    if (status < 400) return 'redirect';
    if (status < 500 || UNSUPPORTED.includes(status)) return rejectsVisitors(line, now) ? 'error' : 'refused';
    const hasWorked = working.has(placeOf(line));
    if (OF_GATEWAYS.includes(status)) return hasWorked ? 'gateway' : 'none';
    return hasWorked ? 'error' : 'stray';
  }

  function count(line: Line, now: number): void {
    learn(line);
    const answerClass = classOf(line, now);
    if (answerClass === null) return;
    if (line.origin) answers.push({ domain: line.domain, answerClass, ...line.origin });
    const paths = table.getOrInsertComputed(line.domain, () => ({}));
    const body = bodyOf(line);
    const target = answerClass === 'redirect' && targetOf(line);
    for (const path of [ALL_PATHS_KEY, ...pathPrefixKeys(line.method, line.path)]) {
      paths[path] ??= emptyStatusCounts();
      countResponse(paths[path], answerClass, line.waited ?? 0);
      if (answerClass === 'refused' && deniesAccess(line.status)) paths[path].denied += 1;
      if (path === ALL_PATHS_KEY) continue;
      if (body) countResponseForm(paths[path].bodies, body);
      if (target) countResponseForm(paths[path].targets, target);
    }
  }

  /** Returns the counts since the last call. */
  function take(): StatusCountTable {
    const taken = Object.fromEntries(table);
    table = new Map();
    return taken;
  }

  /** Returns those counted answers since the last call whose upstream is known. */
  const takeAnswers = (): ProxiedAnswer[] => answers.splice(0);

  return { learn, count, take, takeAnswers };
}
