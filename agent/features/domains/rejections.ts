/** Tells an application that rejects its visitors, as Django does for a `Host` that it does not know, from a visitor's bad request (rule E11). */

export const REJECTIONS = [400, 421];
/** Socket.IO rejects the sessions of a replaced task, but its clients connect again within this time. */
const WITHOUT_SUCCESS_MS = 3_000;
const MIN_IN_A_ROW = 5;

interface Answer {
  domain: string;
  method: string;
  path: string;
  status: number;
}

/** The result takes every answer of a task, and is true for one that rejects the front page, or continues a run without any success. */
export function rejectionFinder(): (answer: Answer, now: number) => boolean {
  const runs = new Map<string, { since: number; length: number }>();
  return ({ domain, method, path, status }, now) => {
    if (status < 400) runs.delete(domain);
    if (method !== 'GET' || !REJECTIONS.includes(status)) return false;
    const run = runs.get(domain) ?? { since: now, length: 0 };
    runs.set(domain, run);
    run.length += 1;
    return path === '/' || (run.length >= MIN_IN_A_ROW && now - run.since >= WITHOUT_SUCCESS_MS);
  };
}
