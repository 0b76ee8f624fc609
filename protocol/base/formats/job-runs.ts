/** The values of `x-shoal: {runs: ...}`, which says when a job runs (rule C67). */

export const RUNS_FORMS = 'once, changed or always';

export const readRuns = (text: string): string | undefined =>
  ['once', 'changed', 'always'].find((value) => value === text);
