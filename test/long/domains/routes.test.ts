// For generated routes and requests, a real Caddy follows the core's list (rule E4), and gives a POST to one
// task (rule E21).
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { type DomainRoute, routeKey, routeText } from '../../../protocol/base/formats/route.ts';
import { saveObject } from '../../../protocol/model/objects/store.ts';
import { domainRuleType } from '../../../protocol/model/objects/types/access.ts';
import type { TlsCertificate } from '../../../protocol/network/domains/documents.ts';
import { proxyPlan } from '../../../protocol/network/domains/proxy.ts';
import { routeFor } from '../../../protocol/network/domains/routes.ts';
import { commandOk, deploy, runFor, serviceSpec, stateOf } from '../../../sim/mesh/mesh.ts';
import { CADDY, OLD_CADDY } from '../../hosts/public/images.ts';
import { ready } from '../../hosts/public/world.ts';
import { selfSigned } from '../../self-signed.ts';
import { atRest, hostOf, readyMesh } from '../../unit/mesh/scenario.ts';
import { absentTask, startProxy, startTask } from './loopback.ts';

const some = <T>(from: fc.Arbitrary<T>, numRuns: number): Promise<T[]> =>
  fc.sample(fc.noBias(from), { numRuns });

const ZONES = ['p.test', 'q.test', 'r.test', 's.test', 't.test', 'u.test'];
const NAMES = ZONES.flatMap((zone) => [`*.${zone}`, `a.${zone}`, `b.${zone}`]);
/** These have a rule that admits no visitor of the test. */
const PRIVATE_NAMES = ['b.p.test', 'b.q.test', 'b.r.test', 'c.p.test'];

/** The port of each route leads to a task that answers with the route's key. */
async function generatedRoutes(): Promise<DomainRoute[]> {
  const paths = fc.shuffledSubarray(['', '/api', '/Api/v1', '/apis'], { maxLength: 3 });
  const shapes = await some(fc.record({ paths, isPlain: fc.boolean() }), NAMES.length);
  const routes = shapes.flatMap(({ paths, isPlain }, index) =>
    paths.map(async (path) => {
      const name = NAMES[index]!;
      const { port } = await startTask((_, response) => response.end(routeKey({ name, path })));
      return { name, path, port, isPlain, redirect: null };
    }),
  );
  return Promise.all(routes);
}

/** The plan of a virtual host, with a certificate and with the tasks on loopback. */
function planOf(routes: DomainRoute[]) {
  const mesh = readyMesh(1);
  const host = hostOf(mesh, 1);
  deploy(mesh, host, serviceSpec('web', 1, { Labels: { 'shoal.host': routes.map(routeText).join() } }));
  atRest(mesh, 10_000);
  const value = { allow: ['192.0.2.0/24'], users: [], ask: null, headers: [] };
  commandOk(mesh, host, { command: 'putObject', type: 'access-rule', name: 'staff', value });
  for (const name of PRIVATE_NAMES)
    saveObject(stateOf(host), domainRuleType, name, { rule: 'staff', except: [] });
  runFor(mesh, 2_000);
  const folder = mkdtempSync(join(tmpdir(), 'routes-'));
  const { cert, key } = selfSigned(folder, 'DNS:tls.test');
  rmSync(folder, { recursive: true });
  const plan = proxyPlan(stateOf(host))!;
  for (const site of plan.sites) {
    site.certificate = site.isPlain ? null : ({ chain: cert, key } as TlsCertificate);
    for (const { to } of site.routes)
      if ('endpoints' in to) to.endpoints = to.endpoints.map((one) => one.replace(/.*:/, '127.0.0.1:'));
  }
  return { plan, tls: { protocol: 'https:', ca: cert, servername: 'tls.test' } };
}

/** Release 0.5 looked at a wildcard only for a name without routes. */
function routeIn05(routes: DomainRoute[], host: string, path: string): DomainRoute | undefined {
  const site = routes.some(({ name }) => name === host) ? host : host.replace(/^\w+/, '*');
  return routes
    .filter((route) => route.name === site && new RegExp(`^${route.path}(/|$)`, 'i').test(path))
    .sort((a, b) => b.path.length - a.path.length)[0];
}

const REQUEST = fc.record({
  host: fc.constantFrom(...ZONES.flatMap((zone) => ['a', 'b', 'c', 'x.a'].map((sub) => `${sub}.${zone}`))),
  path: fc.constantFrom('/', '/x', '/api', '/API/', '/api/v1/x', '/api/v12', '/apis'),
  isPlain: fc.boolean(),
});

describe.skipIf(!ready.ok).each([
  ['2.8', CADDY],
  ['2.6', OLD_CADDY],
] as const)('a Caddy of dialect %s', (dialect, program) => {
  it('agrees with routeFor, under the scheme of the route and the rules of the name', async () => {
    const routes = await generatedRoutes();
    const { plan, tls } = planOf(routes);
    const { ask, tlsPort } = await startProxy(program, dialect, [], plan);
    const newlyServed = new Set<number>();
    for (const { host, path, isPlain } of await some(REQUEST, 300)) {
      const route = routeFor(routes, host, path);
      const former = routeIn05(routes, host, path);
      if (former) expect(route).toBe(former);
      const way = isPlain ? {} : { ...tls, port: tlsPort };
      const { status, text } = await ask(path, { ...way, headers: { host } });
      const url = `${isPlain ? 'http' : 'https'}://${host}${path}`;
      if (!route) expect(isPlain ? [308, 404] : [404], url).toContain(status);
      else if (route.isPlain !== isPlain) expect(status, url).toBe(isPlain ? 308 : 404);
      else if (PRIVATE_NAMES.includes(host)) expect(status, url).toBe(403);
      else expect(text, url).toBe(routeKey(route));
      if (route && !former) newlyServed.add(status);
    }
    expect([...newlyServed]).toEqual(expect.arrayContaining([200, 403]));
  });

  it('strips only the prefix', async () => {
    const { to } = await startTask(({ url }, response) => response.end(url));
    const { ask } = await startProxy(program, dialect, [{ path: '/v1.0+', to, options: ['strip-path'] }]);
    const segment = fc.constantFrom('/', '/img', '/https:', '/a%2Fb', '/%20', '/v1.0+', '/.a', '/...');
    const parts = fc.tuple(
      fc.constantFrom('/v1.0+', '/V1.0+'),
      fc.string({ unit: segment, maxLength: 5 }),
      fc.constantFrom('', '?to=//a/../b'),
    );
    for (const [prefix, rest, query] of await some(parts, 60))
      expect((await ask(prefix + rest + query)).text).toBe((rest || '/') + query);
    for (const path of ['//v1.0+/a', '/x/../v1.0+/a', '/v1.0+/../v1.0+/a', '/%761.0+/a'])
      expect((await ask(path)).text, path).toBe('/a');
  });

  it('gives a POST to one task, however that ends its connection', async () => {
    const seen: string[] = [];
    const start = () =>
      startTask(({ url = '', socket }, response) => {
        seen.push(url);
        if (url.endsWith('close')) socket.destroy();
        else if (url.endsWith('reset')) socket.resetAndDestroy();
        else if (url.endsWith('lost')) setTimeout(() => socket.resetAndDestroy(), 1_100);
        else response.writeHead(url.endsWith('error') ? 503 : 200).end();
      });
    const endpoints = [await start(), await start(), await absentTask()].flatMap(({ to }) => to.endpoints);
    const { ask } = await startProxy(program, dialect, [{ path: '', to: { endpoints } }]);
    const endings = await some(fc.constantFrom('good', 'error', 'close', 'reset', 'lost'), 40);
    const paths = endings.map((ending, index) => [`/${index}/first`, `/${index}/${ending}`]);
    // The first request of each pair leaves an idle connection.
    await Promise.all(
      paths.map(async (pair) => {
        for (const path of pair) await ask(path, { method: 'POST' });
      }),
    );
    expect(seen.sort()).toEqual(paths.flat().sort());
  });
});
