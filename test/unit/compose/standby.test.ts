/** The settings of standby copies become one label, and a wrong one is a mistake. */
import { expect, it } from 'vitest';
import { failoverModeOf, readStandbyLabels } from '../../../protocol/base/formats/standby.ts';
import { load, mistakes } from './load-text.ts';

const file = (settings: string, more = ''): string =>
  `services:\n  db:\n    image: busybox\n    volumes: ["data:/data", "plain:/plain"]\nvolumes:\n  plain:\n  data: {${more}x-shoal: {${settings}}}\n`;

function modeOf(labels: Record<string, string> | undefined): string {
  const settings = readStandbyLabels(labels);
  return typeof settings === 'string' ? settings : failoverModeOf(settings.get('st_data') ?? null);
}

it.each([
  [file('copies: 1'), 'st_data:copies=1'],
  [file('copies: 2, every: 1m30s, failover: manual', 'name: rows, '), 'rows:copies=2,every=90s'],
  [
    file('copies: 1, failover: unfenced, after: 30s, max_age: 1h'),
    'st_data:copies=1,failover=auto,after=30s,max_age=1h',
  ],
  [file('copies: 0, every: 1m'), undefined],
])('file %# has its label, and the same containers', (text, label) => {
  const [service] = load(text).services;
  expect(service?.Labels?.['shoal.copies']).toBe(label);
  if (!text.includes('name:'))
    expect(service?.TaskTemplate).toEqual(load(file('')).services[0]?.TaskTemplate);
});

it.each([
  ['manual', 'manual', undefined],
  ['auto', 'fenced', 'st_data'],
  ['fenced', 'fenced', 'st_data'],
  ['unfenced', 'unfenced', undefined],
])('reads failover: %s as %s, and keeps the fence in a label of its own', (word, mode, label) => {
  const [service] = load(file(`copies: 1, failover: ${word}`)).services;
  expect(modeOf(service?.Labels)).toBe(mode);
  expect(service?.Labels?.['shoal.fenced']).toBe(label);
  expect(service?.TaskTemplate).toEqual(load(file('')).services[0]?.TaskTemplate);
});

it('does not fence a volume that is stored with failover=auto', () => {
  expect(modeOf({ 'shoal.copies': 'st_data:copies=1,failover=auto' })).toBe('unfenced');
});

it('tells that after needs failover: fenced', () => {
  expect(JSON.stringify(load(file('copies: 1, after: 30s')).notes)).toContain('add failover: fenced');
  expect(load(file('copies: 1, after: 30s, failover: manual')).notes).toEqual([]);
});

it('lets a second file change one setting', () => {
  const { services } = load([file('copies: 1, every: 1m'), 'volumes: {data: {x-shoal: {every: 5s}}}']);
  expect(services[0]?.Labels?.['shoal.copies']).toBe('st_data:copies=1,every=5s');
});

it.each([
  [file('copies: 4'), /volumes.data.x-shoal: copies must be a whole number from 1 to 3/],
  [file('copies: yes'), /x-shoal.copies: expected a whole number/],
  [file('every: 1m'), /add copies: 1/],
  [file('copies: 1, every: 60'), /x-shoal.every: expected a duration with its unit/],
  [file('copies: 1, every: 10m, max_age: 5m'), /max_age must be longer than every/],
  [file('copies: 1, failover: true'), /x-shoal.failover: expected one of manual, auto, fenced, unfenced/],
  [file('copy: 1'), /unknown key/],
  [file('copies: 1', 'driver_opts: {type: tmpfs, device: tmpfs}, '), /a tmpfs volume is lost when its task/],
])('file %# is a mistake', (text, message) => {
  expect(mistakes(text)).toEqual([expect.stringMatching(message)]);
});
