import type { Subject } from './parse.ts';

export const ENGINE_LABELS = 'engine.labels.';

export const engineLabel: Subject = {
  form: 'engine.labels.NAME',
  matches: (subject) => subject.startsWith(ENGINE_LABELS) && subject.length > ENGINE_LABELS.length,
  value: (host, subject) => host.engineLabels[subject.slice(ENGINE_LABELS.length)] ?? '',
  words: (subject, value) => `the engine label ${subject.slice(ENGINE_LABELS.length)}=${value}`,
};
