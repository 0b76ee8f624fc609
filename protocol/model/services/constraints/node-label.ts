import { NODE_LABELS_PREFIX } from '../../../membership/verdict/confirmed.ts';
import type { ConstraintSubject } from './parse.ts';

export const nodeLabelSubject: ConstraintSubject = {
  form: 'node.labels.NAME',
  matches: (subject) => subject.startsWith(NODE_LABELS_PREFIX) && subject.length > NODE_LABELS_PREFIX.length,
  value: (host, subject) => host.labels[subject.slice(NODE_LABELS_PREFIX.length)] ?? '',
  words: (subject, value) => `the label ${subject.slice(NODE_LABELS_PREFIX.length)}=${value}`,
};
