import type { ConstraintSubject } from './parse.ts';

export const ENGINE_LABEL_PREFIX = 'engine.labels.';

export const engineLabelSubject: ConstraintSubject = {
  form: 'engine.labels.NAME',
  matches: (subject) =>
    subject.startsWith(ENGINE_LABEL_PREFIX) && subject.length > ENGINE_LABEL_PREFIX.length,
  value: (host, subject) => host.engineLabels[subject.slice(ENGINE_LABEL_PREFIX.length)] ?? '',
  words: (subject, value) => `the engine label ${subject.slice(ENGINE_LABEL_PREFIX.length)}=${value}`,
};
