/** `x-shoal.update` becomes one label, and a wrong setting is a mistake. */
import { expect, it } from 'vitest';
import { load, mistakes, withKeys } from './load-text.ts';

const file = (update: string): string => withKeys(`x-shoal: {update: ${update}}`);

it.each([
  ['{every: 1h30m, min_age: 1d}', 'every=90m,min_age=1d'],
  ['{with_volumes: true}', 'every=1h,with_volumes'],
  ['true', 'every=1h'],
  ['false', 'false'],
])('update: %s is the label %s', (update, label) => {
  expect(load(file(update)).services[0]?.Labels?.['shoal.update']).toBe(label);
});

it.each([
  ['{every: 0s}', /update.every: expected a duration from 1s/],
  ['{min_age: 5}', /update.min_age: expected a duration/],
  ['{minage: 1d}', /did you mean min_age/],
  ['[1h]', /expected true, false or a map/],
  ['1h', /expected true or false/],
])('update: %s is a mistake', (update, message) => {
  expect(mistakes(file(update))).toEqual([expect.stringMatching(message)]);
});
