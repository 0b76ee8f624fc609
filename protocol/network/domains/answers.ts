/**
 * The table in which a proxy counts HTTP responses. Under load it counts a fair sample, and never an estimate
 * (rule E11).
 */

/**
 * Counts the responses of one class by their form: whether they have a body, or where they redirect to. These
 * counts never leave their host.
 */
export type ResponseForms = Record<string, number>;
export const WITH_BODY_FORM = 'body';
export const EMPTY_BODY_FORM = 'empty';
/** The name under which all forms after the first `MAX_FORMS` count. */
export const OTHER_RESPONSE_FORM = 'other';
const MAX_FORMS = 4;

export function countResponseForm(forms: ResponseForms, form: string, count = 1): void {
  const name = form in forms || Object.keys(forms).length < MAX_FORMS ? form : OTHER_RESPONSE_FORM;
  forms[name] = (forms[name] ?? 0) + count;
}

export const emptyStatusCounts = () => ({
  /** 2xx, and also 101 and 304 */
  ok: 0,
  redirect: 0,
  /** 4xx */
  refused: 0,
  /** those of `refused` that deny access */
  denied: 0,
  /** a task's server error, or its rejection of all visitors, at a path that has worked */
  error: 0,
  /** 502 to 504 at such a path, which a gateway in a task also sends while its server starts */
  gateway: 0,
  /** a task's server error at a path that has never worked, as scanners cause them */
  stray: 0,
  /** no task has answered, or only a gateway at a path that has never worked */
  none: 0,
  /** the sums of the logarithms of the good answers' milliseconds, and of their squares */
  logMs: 0,
  logMsSquared: 0,
  /** those of `ok` that should have a body, by whether they have one */
  bodies: {} as ResponseForms,
  /** those of `redirect`, by a hash of their target */
  targets: {} as ResponseForms,
});

export type StatusCounts = ReturnType<typeof emptyStatusCounts>;
export type ResponseClass = Exclude<
  keyof StatusCounts,
  'denied' | 'logMs' | 'logMsSquared' | 'bodies' | 'targets'
>;
/** Response counts by domain, and then by the keys of `pathPrefixKeys`. */
export type StatusCountTable = Record<string, Record<string, StatusCounts>>;
/** The name under which all paths of a domain count. */
export const ALL_PATHS_KEY = '';

/** One of the counted responses, with what tells the release that gave it (rule E30). */
export interface ProxiedAnswer {
  domain: string;
  answerClass: ResponseClass;
  /** the `address:port` that the proxy has dialled */
  upstream: string;
  /** the time since the request began */
  ageMs: number;
}

export const deniesAccess = (status: number): boolean => status === 401 || status === 403;

export function countResponse(answers: StatusCounts, answerClass: ResponseClass, ms: number): void {
  answers[answerClass] += 1;
  if (answerClass !== 'ok' && answerClass !== 'redirect') return;
  const logMs = Math.log(Math.max(1, ms));
  answers.logMs += logMs;
  answers.logMsSquared += logMs * logMs;
}

export function sumStatusCounts(counts: readonly StatusCounts[], weight = 1): StatusCounts {
  const sum = emptyStatusCounts();
  for (const count of counts) {
    sum.ok += weight * count.ok;
    sum.redirect += weight * count.redirect;
    sum.refused += weight * count.refused;
    sum.denied += weight * count.denied;
    sum.error += weight * count.error;
    sum.gateway += weight * count.gateway;
    sum.stray += weight * count.stray;
    sum.none += weight * count.none;
    sum.logMs += weight * count.logMs;
    sum.logMsSquared += weight * count.logMsSquared;
    for (const form in count.bodies) countResponseForm(sum.bodies, form, weight * count.bodies[form]!);
    for (const form in count.targets) countResponseForm(sum.targets, form, weight * count.targets[form]!);
  }
  return sum;
}

export const goodResponses = ({ ok, redirect }: StatusCounts): number => ok + redirect;
export const failedResponses = ({ error, gateway, stray, none }: StatusCounts): number =>
  error + gateway + stray + none;
export const totalResponses = (answers: StatusCounts): number =>
  goodResponses(answers) + answers.refused + failedResponses(answers);

export type Proportion = [part: number, all: number];

/** Leaves out the errors that scanners cause. */
export const failedProportion = (answers: StatusCounts): Proportion => [
  failedResponses(answers) - answers.stray,
  totalResponses(answers) - answers.stray,
];

/** If a share has not changed, `gTestOfRise` reaches this value less than once in 100,000 tries. */
export const SIGNIFICANT_G_VALUE = 20;

/**
 * The G-test: how much better two shares explain the counts than a single one. It is 0 unless the share has
 * risen.
 */
export function gTestOfRise([partBefore, allBefore]: Proportion, [part, all]: Proportion): number {
  if (part * allBefore <= partBefore * all) return 0;
  const apart = logLikelihood(partBefore, allBefore) + logLikelihood(part, all);
  return 2 * (apart - logLikelihood(partBefore + part, allBefore + all));
}

function logLikelihood(part: number, all: number): number {
  const term = (count: number): number => (count > 0 ? count * Math.log(count / all) : 0);
  return term(part) + term(all - part);
}
