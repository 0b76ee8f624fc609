import type { ConstraintSubject } from './parse.ts';

export const nodeHostnameSubject: ConstraintSubject = {
  form: 'node.hostname',
  matches: (subject) => subject === 'node.hostname',
  value: (host) => host.name,
  words: (_, value) => `the name ${value}`,
};
