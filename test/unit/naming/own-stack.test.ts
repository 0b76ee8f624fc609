/** The names of a service's replicas and ports belong to the stack that its own name means (rule N6). */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { applyDelta, createMeshZone } from '../../../protocol/network/dns/zone.ts';
import type { ZoneService } from '../../../protocol/network/dns/zone-view.ts';
import { ask, DOMAIN, hosts, mesh, question, SHOP, send, service, task } from './mesh.ts';

const SLOTS = ['1', '2', 'beta'];
const STACKS = ['shop', 'blog', 'wiki', undefined];
const [alpha, beta] = hosts;

const deployed = fc.record({
  slots: fc.subarray(SLOTS),
  isAlias: fc.boolean(),
  portName: fc.constantFrom('http', 'admin'),
});
type Deployed = typeof deployed extends fc.Arbitrary<infer Value> ? Value : never;

/** All tasks of a stack have the same address and published port, so an answer shows where it comes from. */
function appOf(at: number, { slots, isAlias, portName }: Deployed): ZoneService {
  const ports = [{ name: portName, protocol: 'tcp', target: 80, published: 30_000 + at }] as const;
  const tasks = slots.map((slot) => task(slot, beta!, { hostAddress: `10.9.0.${at}`, ports: [...ports] }));
  const app = service(`0${at}`, isAlias ? 'other' : 'app', STACKS[at], tasks);
  return isAlias ? { ...app, aliases: ['app'] } : app;
}

/** Lists the addresses and ports that a task of `shop` gets for all names below `app`. */
function answersIn(apps: readonly ZoneService[]): unknown[] {
  const client = service('09', 'client', 'shop', [task('1', alpha!, { containerAddress: SHOP })]);
  const zone = createMeshZone(DOMAIN, 'h1', ['172.17.0.0/16']);
  applyDelta(zone, { serial: 1, services: [client, ...apps].map((one) => [one.id, one]), hosts });
  const questions = [
    ...[...SLOTS, 'tasks'].map((label) => [label, 'A'] as const),
    ...['_http._tcp', '_admin._tcp', '_80._tcp'].map((label) => [label, 'SRV'] as const),
  ];
  return questions
    .flatMap(([label, type]) => ask(zone, `${label}.app.${DOMAIN}`, type, { client: SHOP }).answers)
    .map(({ data }) => Object(data).port ?? data);
}

it('other stacks change no answer about a service of the client’s own stack', async () => {
  const others = fc.array(deployed, { minLength: 1, maxLength: STACKS.length - 1 });
  const law = fc.property(deployed, others, (own, rest) => {
    const apps = [own, ...rest].map((one, at) => appOf(at, one));
    expect(answersIn(apps)).toEqual(answersIn(apps.slice(0, 1)));
  });
  await fc.assert(law, { seed: 1 });
});

it('the replicas of a name that two other stacks have lead nowhere', async () => {
  const law = fc.property(deployed, deployed, (first, second) => {
    expect(answersIn([appOf(1, first), appOf(2, second)])).toEqual([]);
  });
  await fc.assert(law, { seed: 1 });
});

it('the replicas of a name that only one other stack has are found', () => {
  expect(answersIn([appOf(1, { slots: ['2'], isAlias: false, portName: 'http' })])).toContain('10.9.0.1');
});

it('two services of a stack that share an alias both keep the names of their replicas', () => {
  const first = appOf(0, { slots: [], isAlias: false, portName: 'http' });
  const second = { ...appOf(0, { slots: ['2'], isAlias: true, portName: 'http' }), id: '05' };
  expect(answersIn([first, second])).toContain('10.9.0.0');
});

it('no public resolver answers for the missing task of a global service', () => {
  const zone = mesh();
  const agent: ZoneService = { ...service('20', 'app', 'shop', []), isGlobal: true };
  const other: ZoneService = { ...service('21', 'dev', 'shop', []), isHostBound: true };
  applyDelta(zone, { serial: 8, services: [agent, other].map((one) => [one.id, one]) });
  const verdictOn = (name: string) => send(zone, question(name, 'A'), { client: SHOP }).verdict;
  expect(verdictOn('beta.app')).toBe(verdictOn('2.app'));
  for (const name of ['example.app', 'beta.dev']) expect(verdictOn(name)).toBe(verdictOn('example.com'));
});
