import type { ConstraintSubject } from './parse.ts';

export const nodeIdSubject: ConstraintSubject = {
  form: 'node.id',
  matches: (subject) => subject === 'node.id',
  value: (host) => host.host,
  words: (_, value) => `the id ${value}`,
};
