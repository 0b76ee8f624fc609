/** The text of routes, as labels and `shoal expose` take it. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { type DomainRoute, readDomainRoutes, routeText } from '../../../protocol/base/formats/route.ts';

const SEEDED = { seed: 1, numRuns: 500 };
const cleaned = (text: string): string => {
  const routes = readDomainRoutes(text);
  return 'why' in routes ? routes.why : routes.map(routeText).join(', ');
};

describe('routes', () => {
  it.each([
    ['HTTPS://Shop.Example.com./', 'shop.example.com'],
    ['a.test,b.test \r\n\tc.test,\u00a0', 'a.test, b.test, c.test'],
    ['http://wiki:3000/Docs/*', 'http://wiki:3000/Docs'],
    ['www.a.test->https://a.test/', 'www.a.test -> a.test'],
    ['*.a.test/.well-known/matrix', '*.a.test/.well-known/matrix'],
  ])('%j means %s', (text, meant) => expect(cleaned(text)).toBe(meant));

  it.each([
    ['10.0.0.1', 'not an IP address'],
    ['bücher.test', 'xn--'],
    ['a_b.test', 'write a name such as'],
    [`${'a'.repeat(64)}.test`, 'write a name such as'],
    ['a.test:65536', '1 to 65535'],
    ['a.test/{env.PATH}', 'write a path'],
    ['a.test/a/../b', 'write a path'],
    ['a.test -> a.test', 'two names'],
    ['a.test ->', 'write a name such as'],
  ])('%s is refused', (text, why) =>
    expect(readDomainRoutes(text)).toEqual({ why: expect.stringContaining(why) }),
  );

  it('are read as they were written', async () => {
    const route = fc.record<DomainRoute>({
      name: fc.domain(),
      path: fc.stringMatching(/^(\/\w{1,5}){0,3}$/),
      port: fc.option(fc.integer({ min: 1, max: 65_535 })),
      isPlain: fc.boolean(),
      redirect: fc.constant(null),
    });
    const holds = (routes: DomainRoute[]) =>
      void expect(readDomainRoutes(routes.map(routeText).join(', '))).toEqual(routes);
    await fc.assert(fc.property(fc.array(route), holds), SEEDED);
  });

  it('give one line for any text, or routes in which Caddy finds no placeholder', async () => {
    const unit = fc.constantFrom(
      'a',
      'b.test',
      'http://',
      '->',
      ':',
      '8',
      '/',
      '*',
      '.',
      ',',
      ' ',
      '\n',
      '{',
      '%',
    );
    const holds = (text: string): void => {
      const routes = readDomainRoutes(text);
      expect(cleaned(text)).not.toMatch('why' in routes ? /\n/ : /[{%]/);
      if (!('why' in routes)) expect(readDomainRoutes(cleaned(text))).toEqual(routes);
    };
    await fc.assert(fc.property(fc.string({ unit }), holds), SEEDED);
  });
});
