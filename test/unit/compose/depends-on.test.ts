/** `depends_on` becomes a label of the service, in all its forms, and jobs get Docker's mode for them. */
import { expect, it } from 'vitest';
import { load, mistakes } from './load-text.ts';

/** A file with `web`, which has these lines, beside `db` and `seed`. */
const withWeb = (...lines: string[]): string =>
  [
    'services:',
    '  db: {image: busybox}',
    '  seed: {image: busybox}',
    '  web:',
    '    image: busybox',
    ...lines.map((line) => `    ${line}`),
    '',
  ].join('\n');

const specOf = (name: string, texts: string | string[]) =>
  load(texts).services.find(({ Name }) => Name === `st_${name}`);
const orderOf = (texts: string | string[]): string | undefined =>
  specOf('web', texts)?.Labels?.['shoal.depends-on'];

it.each<[written: string, label: string | undefined]>([
  ['[seed, db]', 'st_db:service_started,st_seed:service_started'],
  ['{db: {}}', 'st_db:service_started'],
  ['{db: {condition: service_healthy}}', 'st_db:service_healthy'],
  ['{db: {condition: service_healthy, restart: true}}', 'st_db:service_healthy:restart'],
  ['{db: {condition: service_started, required: false}}', 'st_db:service_started:optional'],
  ['{gone: {condition: service_started, required: false}}', undefined],
  ['[]', undefined],
])('depends_on: %s', (written, label) => {
  expect(orderOf(withWeb(`depends_on: ${written}`))).toBe(label);
});

it('a service starts after those that it links to', () => {
  expect(orderOf(withWeb('links: [db:base]'))).toBe('st_db:service_started');
});

it('a later file adds services and changes their conditions', () => {
  const later = 'services: {web: {depends_on: {db: {condition: service_healthy}}}}\n';
  expect(orderOf([withWeb('depends_on: [db, seed]'), later])).toBe(
    'st_db:service_healthy,st_seed:service_started',
  );
});

it('a service that others wait for to complete runs once, unless it says otherwise', () => {
  const file = withWeb('depends_on: {seed: {condition: service_completed_successfully}}');
  const policyIn = (text: string) => specOf('seed', text)?.TaskTemplate.RestartPolicy;
  expect(policyIn(file)).toEqual({ Condition: 'none' });
  const retried = file.replace('seed: {image: busybox}', 'seed: {image: busybox, restart: on-failure}');
  expect(policyIn(retried)).toEqual({ Condition: 'on-failure' });
});

it.each([
  ['global-job', { GlobalJob: {} }],
  ['replicated-job', { ReplicatedJob: { MaxConcurrent: 1, TotalCompletions: 1 } }],
  ['replicated-job, replicas: 3', { ReplicatedJob: { MaxConcurrent: 3, TotalCompletions: 3 } }],
])('deploy: {mode: %s} is a job', (written, mode) => {
  expect(specOf('web', withWeb(`deploy: {mode: ${written}}`))?.Mode).toEqual(mode);
});

it.each([
  ['[base]', "a.yaml:6:18: services.web.depends_on: there is no service 'base' in the file"],
  ['{db: {condition: healthy}}', 'a.yaml:6:34: services.web.depends_on.db.condition: expected one of'],
  ['[web]', 'a.yaml:6:18: services.web.depends_on: services depend on each other in a cycle: web -> web'],
  ['db', "a.yaml:6:17: services.web.depends_on: expected a list or a map of services, found 'db'"],
])('depends_on: %s is refused', (written, message) => {
  expect(mistakes(withWeb(`depends_on: ${written}`))).toEqual([expect.stringContaining(message)]);
});
