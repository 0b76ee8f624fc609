import type { Subject } from './parse.ts';

export const nodeHostname: Subject = {
  form: 'node.hostname',
  matches: (subject) => subject === 'node.hostname',
  value: (host) => host.name,
  words: (_, value) => `the name ${value}`,
};
