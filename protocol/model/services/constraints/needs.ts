import { NEEDS_LABEL } from '../../../base/formats/labels.ts';
import type { Subject } from './parse.ts';

/** Only shoal itself writes this constraint (`services/needs.ts`), so error messages do not offer it. */
export const needs: Subject = {
  form: null,
  matches: (subject) => subject === `node.labels.${NEEDS_LABEL}`,
  value: (host, _, wanted) => (host.meets.includes(wanted) ? wanted : ''),
  words: (_, value) => `a version of shoal with ${value}`,
};
