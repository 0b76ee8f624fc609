/** The label `shoal.access`, and the ranges of a rule. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { allowedRangeFault } from '../../../agent/features/domains/ranges.ts';
import { readAccessRule } from '../../../protocol/base/formats/access.ts';

it.each(['staff, except /a /b/*', ' staff except /a, except /b/*\r\n', 'staff,except\t/a,/b/*,'])(
  '%j is read',
  (text) => {
    expect(readAccessRule(text)).toEqual({ rule: 'staff', except: ['/a', '/b/*'] });
  },
);

it('`only` takes paths, which `except` may follow', () => {
  const read = readAccessRule('staff, only /a/ /b/*, only /c, except /a/up');
  expect(read).toEqual({ rule: 'staff', only: ['/a', '/b', '/c'], except: ['/a/up'] });
  for (const rest of ['only', 'only /', 'only a', 'only /a|b', 'only except /a', 'except /a only /b'])
    expect(readAccessRule(`staff, ${rest}`), rest).toHaveProperty('why');
  expect(readAccessRule('public, only /a')).toHaveProperty('why');
});

it('no open path has a letter that Caddy or an application would interpret', async () => {
  const path = fc.string({ unit: fc.constantFrom(...'//aa..*;%\\{}(|$?#'), maxLength: 8 });
  await fc.assert(
    fc.property(path, (one) => {
      const accessRule = readAccessRule(`staff except /${one}`);
      if (!('why' in accessRule))
        expect(accessRule.except.join()).not.toMatch(/\.\.|\/\/|\/\.(\/|$)|\*.|^\/\*|[^/]\*|[;%\\{}(|$?#]/);
    }),
    { seed: 1, numRuns: 5_000 },
  );
});

it.each([
  ['10.0.0.5/8', 'write 10.0.0.5 for that address, or 10.0.0.0/8'],
  ['2001:db8::5/32', 'or 2001:db8::/32'],
  ['2001:db8:1::/32', 'or 2001:db8::/32'],
  ['2001:db8::5/120', 'or 2001:db8::/120'],
  ['0.0.0.0/0', 'everybody'],
  ['office.example.com', 'write an address'],
])('the range %s is refused', (range, words) => {
  expect(allowedRangeFault(range)).toContain(words);
});

it('whole ranges and addresses are taken', () => {
  const ranges = [
    '198.51.100.0/24',
    '203.0.113.255',
    '2001:db8::/32',
    '2001:db8::5',
    '2001:db8:0:0:0:0:0:0/64',
  ];
  expect(ranges.map(allowedRangeFault)).toEqual(ranges.map(() => null));
});
