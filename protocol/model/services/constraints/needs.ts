import { NEEDED_FEATURE_LABEL } from '../../../base/formats/labels.ts';
import type { ConstraintSubject } from './parse.ts';

/** Only shoal itself writes this constraint (`services/needs.ts`), so error messages do not offer it. */
export const neededFeatureSubject: ConstraintSubject = {
  form: null,
  matches: (subject) => subject === `node.labels.${NEEDED_FEATURE_LABEL}`,
  value: (host, _, wanted) => (host.meets.includes(wanted) ? wanted : ''),
  words: (_, value) => `the overlay network, for ${value.replaceAll('_', ' ')}`,
};
