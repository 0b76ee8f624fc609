import { expect, it } from 'vitest';
import { AUTOSCALE_LABEL } from '../../../protocol/base/formats/labels.ts';
import { load, mistakes, withKeys } from './load-text.ts';

const file = (setting: string): string => withKeys(`x-shoal: {autoscale: ${setting}}`);

it.each([
  ['{max: 8}', 'max=8'],
  ['{max: "8", cpus: 0.25}', 'max=8,cpus=0.25'],
])('autoscale: %s labels the service, and not its containers', (setting, label) => {
  const [web] = load(file(setting)).services;
  expect(web?.Labels?.[AUTOSCALE_LABEL]).toBe(label);
  expect(web?.TaskTemplate).toEqual(load(withKeys()).services[0]?.TaskTemplate);
});

it.each([
  ['true', 'expected a map such as {max: 8}'],
  ['{cpus: 0.5}', 'max is missing'],
  ['{max: 0}', 'max: expected a number from 1 to 2000'],
  ['{max: 8, cpus: 0}', 'cpus: expected cores from 0.01'],
  ['{max: 8, cpus: 60%}', 'cpus: expected'],
  ['{max: 8, cpu: 0.5}', 'did you mean cpus?'],
  ['{max: 8, min: 2}', 'the minimum is deploy.replicas'],
])('refuses autoscale: %s', (setting, words) => {
  expect(mistakes(file(setting))).toEqual([expect.stringContaining(words)]);
});

it('spreads connections by one virtual IP, unless the file chooses a mode', () => {
  const modeOf = (...keys: string[]) => load(withKeys(...keys)).services[0]?.EndpointSpec?.Mode;
  expect(modeOf()).toBeUndefined();
  expect(modeOf('x-shoal: {autoscale: {max: 8}}')).toBe('vip');
  expect(modeOf('x-shoal: {autoscale: {max: 8}}', 'deploy: {endpoint_mode: dnsrr}')).toBe('dnsrr');
});
