import { NEEDED_FEATURE_LABEL } from '../../../base/formats/labels.ts';
import { CLONES_FEATURE } from '../options/clone.ts';
import type { ConstraintSubject } from './parse.ts';

/** Need of internal networks. Hosts do not list it, since the firewall that isolates clones meets it too. */
export const INTERNAL_NETWORKS_FEATURE = 'internal_networks';

/** Only shoal itself writes this constraint (`services/needs.ts`), so error messages do not offer it. */
export const neededFeatureSubject: ConstraintSubject = {
  form: null,
  matches: (subject) => subject === `node.labels.${NEEDED_FEATURE_LABEL}`,
  value: (host, _, wanted) =>
    host.meets.includes(wanted === INTERNAL_NETWORKS_FEATURE ? CLONES_FEATURE : wanted) ? wanted : '',
  words: (_, value) => `the overlay network, for ${value.replaceAll('_', ' ')}`,
};
