import type { Subject } from './parse.ts';

export const nodeId: Subject = {
  form: 'node.id',
  matches: (subject) => subject === 'node.id',
  value: (host) => host.host,
  words: (_, value) => `the id ${value}`,
};
