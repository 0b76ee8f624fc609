/** The table in which a proxy counts HTTP responses. Under load it counts a fair sample, and never an estimate (rule E11). */

/** Counts the responses of one class by their form: whether they have a body, or where they redirect to. These counts never leave their host. */
export type Forms = Record<string, number>;
export const WITH_BODY = 'body';
export const EMPTY = 'empty';
/** The name under which all forms after the first `MAX_FORMS` count. */
export const OTHER_FORMS = 'other';
const MAX_FORMS = 4;

export function countForm(forms: Forms, form: string, count = 1): void {
  const name = form in forms || Object.keys(forms).length < MAX_FORMS ? form : OTHER_FORMS;
  forms[name] = (forms[name] ?? 0) + count;
}

export const noAnswers = () => ({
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
  bodies: {} as Forms,
  /** those of `redirect`, by a hash of their target */
  targets: {} as Forms,
});

export type Answers = ReturnType<typeof noAnswers>;
export type AnswerClass = Exclude<keyof Answers, 'denied' | 'logMs' | 'logMsSquared' | 'bodies' | 'targets'>;
/** Response counts by domain, and then by the keys of `pathPrefixKeys`. */
export type AnswerTable = Record<string, Record<string, Answers>>;
/** The name under which all paths of a domain count. */
export const WHOLE_DOMAIN = '';

export const deniesAccess = (status: number): boolean => status === 401 || status === 403;

export function countAnswer(answers: Answers, answerClass: AnswerClass, ms: number): void {
  answers[answerClass] += 1;
  if (answerClass !== 'ok' && answerClass !== 'redirect') return;
  const logMs = Math.log(Math.max(1, ms));
  answers.logMs += logMs;
  answers.logMsSquared += logMs * logMs;
}

export function sumAnswers(counts: readonly Answers[], weight = 1): Answers {
  const sum = noAnswers();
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
    for (const form in count.bodies) countForm(sum.bodies, form, weight * count.bodies[form]!);
    for (const form in count.targets) countForm(sum.targets, form, weight * count.targets[form]!);
  }
  return sum;
}

export const goodIn = ({ ok, redirect }: Answers): number => ok + redirect;
export const failedIn = ({ error, gateway, stray, none }: Answers): number => error + gateway + stray + none;
export const allIn = (answers: Answers): number => goodIn(answers) + answers.refused + failedIn(answers);

export type Share = [part: number, all: number];

/** Leaves out the errors that scanners cause. */
export const failedShare = (answers: Answers): Share => [
  failedIn(answers) - answers.stray,
  allIn(answers) - answers.stray,
];

/** If a share has not changed, `riseOf` reaches this value less than once in 100,000 tries. */
export const SIGNIFICANT = 20;

/** The G-test: how much better two shares explain the counts than a single one. It is 0 unless the share has risen. */
export function riseOf([partBefore, allBefore]: Share, [part, all]: Share): number {
  if (part * allBefore <= partBefore * all) return 0;
  const apart = logLikelihood(partBefore, allBefore) + logLikelihood(part, all);
  return 2 * (apart - logLikelihood(partBefore + part, allBefore + all));
}

function logLikelihood(part: number, all: number): number {
  const term = (count: number): number => (count > 0 ? count * Math.log(count / all) : 0);
  return term(part) + term(all - part);
}
