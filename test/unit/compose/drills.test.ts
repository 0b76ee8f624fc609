import { expect, it } from 'vitest';
import { DRILL_SETTINGS_LABEL } from '../../../protocol/base/formats/labels.ts';
import { load, mistakes } from './load-text.ts';

const file = (settings: string): string => `
services:
  db: {image: b, volumes: [data:/data]}
  web: {image: b}
volumes: {data: {name: orders}}
x-shoal: {drill: {${settings}}}`;

it('x-shoal.drill labels all services of a stack', () => {
  const { services } = load(
    file('schedule: "@daily", check: {db: ./verify}, timeout: 2m, without: [web], empty: [data]'),
  );
  const settings = {
    schedule: '@daily',
    check: { db: './verify' },
    timeoutMs: 120_000,
    without: ['web'],
    empty: ['orders'],
  };
  expect(services.map(({ Labels }) => JSON.parse(Labels?.[DRILL_SETTINGS_LABEL] ?? ''))).toEqual([
    settings,
    settings,
  ]);
});

it('warns of a scheduled drill without a check', () => {
  const notes = (settings: string) => load(file(settings)).notes.map(({ kind }) => kind);
  expect(notes('schedule: "@daily"')).toContain('unchecked-drill');
  expect(notes('schedule: "@daily", check: {db: ./verify}')).not.toContain('unchecked-drill');
});

it.each([
  ['schedule: daily', 'is not a cron expression'],
  ['timezone: UTC', 'only valid with a schedule'],
  ['check: ./verify', 'name the service that runs it'],
  ['check: {dv: ./verify}', "'dv' is not one of the services that the drill starts"],
  ['check: {db: ""}', 'a shell command'],
  ['without: [wep]', "'wep' is not a service in this file"],
  ['empty: [date]', "'date' is not a volume in this file"],
  ['from: live', 'backup or standby'],
])('x-shoal.drill refuses %s', (settings, message) => {
  expect(String(mistakes(file(settings)))).toContain(message);
});
