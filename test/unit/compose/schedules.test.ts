import { expect, it } from 'vitest';
import { load, mistakes, withKeys } from './load-text.ts';

const DAILY = 'x-shoal: {schedule: "30 2 * * *"}';

it('makes a job with labels, and merges the settings of several files', () => {
  const later = 'services: {web: {x-shoal: {timezone: Europe/Berlin, timeout: 1h30m}}}';
  const [spec] = load([withKeys(DAILY, 'deploy: {replicas: 2}'), later]).services;
  expect(spec?.Mode).toEqual({ ReplicatedJob: { MaxConcurrent: 2, TotalCompletions: 2 } });
  expect(spec?.TaskTemplate.ContainerSpec.Labels).toMatchObject({
    'shoal.schedule': '30 2 * * *',
    'shoal.timezone': 'Europe/Berlin',
    'shoal.timeout': '5400',
  });
  expect(load(withKeys(DAILY, 'deploy: {mode: global}')).services[0]?.Mode).toEqual({ GlobalJob: {} });
});

it('turns the health check off, with a note if the file has one', () => {
  const { services, notes } = load(withKeys(DAILY, 'healthcheck: {test: curl localhost}'));
  expect(services[0]?.TaskTemplate.ContainerSpec.Healthcheck).toEqual({ Test: ['NONE'] });
  expect(notes).toMatchObject([{ key: 'services.web.healthcheck' }]);
});

it.each([
  [['x-shoal: {schedule: "61 * * * *"}'], 'a.yaml:4:25: services.web.x-shoal.schedule: '],
  [['x-shoal: {schedule: "0 0 30 2 *"}'], 'a.yaml:4:25: services.web.x-shoal.schedule: '],
  [['x-shoal: {schedule: ""}'], 'expected a cron expression'],
  [['x-shoal: {schedule: "@daily", timezone: Berlin}'], 'services.web.x-shoal.timezone: '],
  [['x-shoal: {schedule: "@daily", timeout: 60}'], 'expected a duration'],
  [['x-shoal: {shedule: "@daily"}'], 'did you mean schedule?'],
  [['x-shoal: {cron: "@daily"}'], 'did you mean schedule?'],
  [['x-shoal: {access: staff}'], 'put the label shoal.access'],
  [['x-shoal: {timeout: 1h}'], 'add schedule'],
  [[DAILY, 'restart: unless-stopped'], 'write restart: "no"'],
  [[DAILY, 'deploy: {restart_policy: {condition: any}}'], 'write condition: none'],
  [[DAILY, 'ports: ["80:80"]'], 'remove ports'],
  [[DAILY, 'deploy: {labels: {shoal.host: example.com}}'], 'remove shoal.host'],
])('refuses %j in one line', (lines, text) => {
  expect(mistakes(withKeys(...lines))).toEqual([expect.stringContaining(text)]);
});

it.each(['depends_on: [web]', 'volumes_from: [web]', 'links: [web]'])(
  'refuses %s on a scheduled job',
  (key) => {
    expect(mistakes(`${withKeys(DAILY)}  app: {image: busybox, ${key}}`)).toEqual([
      expect.stringMatching(/^a.yaml:5:.*web runs only on its schedule/),
    ]);
  },
);
