/** The addresses at which an agent's DNS answers, by its flags. */
import { expect, test } from 'vitest';
import { readAgentSettings } from '../../agent/startup/settings.ts';

const places = (...flags: string[]): string[] =>
  readAgentSettings(
    flags.flatMap((value) => ['--dns', value]),
    {},
  )!.dns.map(({ address, port }) => `${address}:${port}`);

const CONSTANT = ['169.254.20.10:53', '127.0.20.10:53'];

test.each([
  [[], [...CONSTANT, '127.0.0.1:8653']],
  [['10.0.0.5:53'], [...CONSTANT, '10.0.0.5:53']],
  [
    ['10.0.0.5:53', '169.254.20.10:53'],
    [...CONSTANT, '10.0.0.5:53'],
  ],
  [['none'], []],
  [['none', '127.0.0.1:5353'], ['127.0.0.1:5353']],
])('--dns %j', (flags, want) => {
  expect(places(...flags)).toEqual(want);
});

test.each(['0.0.0.0:53', '[::]:53', 'localhost:53'])(
  '--dns %s is refused, since containers could not use it',
  (at) => {
    expect(() => places(at)).toThrow(`--dns ${at}: use one numeric address, such as`);
  },
);
