// The law of `only`: no spelling gets a stranger through a real Caddy to a private path (rule E19).

import { posix } from 'node:path';
import { unescape as decoded } from 'node:querystring';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { ProxyRoute } from '../../../protocol/network/domains/proxy.ts';
import { CADDY, OLD_CADDY } from '../../hosts/public/images.ts';
import { ready } from '../../hosts/public/world.ts';
import { startProxy, startTask } from './loopback.ts';

const OFFICE = { allow: ['192.0.2.1'], users: [], headers: [], ask: null };
/** bcrypt of `word` */
const HASH = '$2b$04$M01Q0usDdw3dtWGoSy0GzutlbTe9jM5i42onqY/PT.TVtrV0Uh1q.';
const LOCK = { rule: 'staff', only: ['/admin', '/v1.0/keys'], except: ['/admin/health'] };

/** Models of how servers read the path that they get. */
const READINGS: Record<string, (path: string) => string> = {
  nginx: (path) => posix.normalize(decoded(path)),
  django: decoded,
  express: (path) => path.replaceAll('\\', '/').toLowerCase(),
  tomcat: (path) => posix.normalize(decoded(path.replace(/;[^/]*/g, '')).replaceAll('\\', '/')),
  'a URL parser': (path) => URL.parse(decoded(path), 'http://app.test')?.pathname ?? '',
  'a server that decodes twice': (path) => posix.normalize(decoded(decoded(path))),
  'a server that compares capitals': (path) => decoded(path).toUpperCase().toLowerCase(),
};
const isSecret = (path: string): boolean =>
  /^\/(admin|v1\.0\/keys)($|[/.])/.test(path) && path !== '/admin/health';

const escaped = (letter: string): string => `%${letter.charCodeAt(0).toString(16)}`;
const spelled = (text: string): fc.Arbitrary<string> => {
  const letters = [...text].map((one) =>
    fc.oneof(
      { weight: 12, arbitrary: fc.constant(one) },
      fc.constantFrom(one.toUpperCase(), escaped(one), encodeURIComponent(escaped(one))),
    ),
  );
  return fc.tuple(...letters).map((all) => all.join(''));
};
const oneOf = (...texts: string[]) => fc.constantFrom(...texts).chain(spelled);
const spellings = fc
  .tuple(
    oneOf('', '', 'api/', 'x/../api/'),
    oneOf('', '', '', '/', './', 'x/../', 'x/..;/', ';x/', 'x\\..\\', '/x/', '{/../', 'admin/health/../../'),
    oneOf('admin', 'admin', 'v1.0/keys', 'v1.0//keys', 'v1.0;x/keys', 'ad%09min', 'adm%C4%B1n', 'shop'),
    oneOf('', '/', '/x', '.json', ';x', '/}', '/health', '/health/..', '?x=/', '#x', '%00', '-guide'),
  )
  .map((parts) => `/${parts.join('')}`);

for (const [dialect, program] of [
  ['2.8', CADDY],
  ['2.6', OLD_CADDY],
] as const)
  describe.skipIf(!ready.ok)(`a Caddy of dialect ${dialect}`, () => {
    const startEcho = () => startTask(({ url }, response) => response.end(url));

    it('lets no stranger reach a private path, under any name, and leaves the other paths open', async () => {
      const { to } = await startEcho();
      const routes: ProxyRoute[] = [
        { path: '/api', to, lock: LOCK, options: ['strip-path'] },
        { path: '', to, lock: LOCK },
      ];
      const site = { isPlain: true, isOrdered: false, certificate: null, routes };
      const sites = ['app.test', '*.app.test'].map((name) => ({ ...site, name }));
      const { ask } = await startProxy(program, dialect, [], { sites, rules: new Map([['staff', OFFICE]]) });
      const open = ['/', '/admin-guide', '/admins', '/x/admin', '/admin/health', '/api/x', '/v1x0/keys'];
      for (const path of [...open, '/a%20b/50%25', '/.well-known/x', '/?next=//x/../admin;%7B'])
        expect((await ask(path)).status, path).toBe(200);
      const names = fc.constantFrom<string>('app.test', 'APP.test.', 'www.app.test:80');
      const law = fc.property(names, spellings, async (host, path) => {
        const { status, text } = await ask(path, { headers: { host } });
        expect([200, 400, 403]).toContain(status);
        if (status !== 200) return;
        for (const [server, read] of Object.entries(READINGS))
          expect(isSecret(read(text.replace(/[?#].*/, ''))), `${server} gets ${text}`).toBe(false);
      });
      const examples: [string, string][] = [['app.test', '/{/../admin/}']];
      await fc.assert(law, { examples, seed: 1, numRuns: 1_500, endOnFailure: true });
    });

    it('asks for a password once if the name has the same rule, wherever either needs it', async () => {
      const { to } = await startEcho();
      const lock = { rule: 'staff', only: ['/admin', '/hooks/keys'], except: [] };
      const domainLocks = [{ rule: 'staff', except: ['/hooks/*'] }];
      const users = [{ name: 'qa', hash: HASH }];
      const rules = new Map([['staff', { ...OFFICE, allow: [], users }]]);
      const { ask } = await startProxy(program, dialect, [{ path: '', to, lock, domainLocks }], { rules });
      expect((await ask('/hooks/push')).status).toBe(200);
      for (const path of ['/', '/admin', '/hooks/keys']) {
        expect((await ask(path)).status, path).toBe(401);
        expect((await ask(path, { auth: 'qa:word' })).status, path).toBe(200);
      }
    });
  });
