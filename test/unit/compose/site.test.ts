import { expect, it } from 'vitest';
import { STACK_SITE_LABEL } from '../../../protocol/base/formats/labels.ts';
import { load, mistakes, withKeys } from './load-text.ts';

it('x-shoal.site labels the services and not their containers, and the last file wins', () => {
  const [web] = load([`${withKeys()}x-shoal: {site: office}`, 'x-shoal: {site: home}']).services;
  expect(web?.Labels?.[STACK_SITE_LABEL]).toBe('home');
  expect(web?.TaskTemplate).toEqual(load(withKeys()).services[0]?.TaskTemplate);
});

it.each([
  [`${withKeys()}x-shoal: {site: [home]}`, 'x-shoal.site: expected'],
  [`${withKeys()}x-shoal: {site: Home}`, 'lowercase letters'],
  [`${withKeys()}x-shoal: {sites: home}`, 'did you mean site?'],
  [withKeys('x-shoal: {site: home}'), 'move it under the top-level x-shoal'],
])('refuses %j', (text, words) => {
  expect(mistakes(text)).toEqual([expect.stringContaining(words)]);
});
