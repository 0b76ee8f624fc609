import { NODE_LABELS } from '../../../membership/verdict/confirmed.ts';
import type { Subject } from './parse.ts';

export const nodeLabel: Subject = {
  form: 'node.labels.NAME',
  matches: (subject) => subject.startsWith(NODE_LABELS) && subject.length > NODE_LABELS.length,
  value: (host, subject) => host.labels[subject.slice(NODE_LABELS.length)] ?? '',
  words: (subject, value) => `the label ${subject.slice(NODE_LABELS.length)}=${value}`,
};
