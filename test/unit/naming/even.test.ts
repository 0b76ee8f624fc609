/**
 * The law of rule N27: over all rotations, each healthy replica of the client's zone comes first equally
 * often.
 */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { ipBlockOf } from '../../../protocol/base/addresses/range.ts';
import { applyDelta, createMeshZone, type MeshZone } from '../../../protocol/network/dns/zone.ts';
import type { ZoneHost, ZoneService } from '../../../protocol/network/dns/zone-view.ts';
import { ask, DOMAIN, service, task } from './mesh.ts';

const CLIENT = '10.208.0.99';
/** Host 0 has the client, and this one is at another site. */
const FAR = 3;
/** Every number of replicas up to six divides it. */
const ROTATIONS = 60;

const layouts = fc.record({
  zones: fc.array(fc.constantFrom(undefined, 'north', 'south'), { minLength: 4, maxLength: 4 }),
  replicas: fc
    .array(fc.record({ host: fc.nat(FAR), isHealthy: fc.constantFrom(true, true, false) }), { maxLength: 6 })
    .filter((all) => all.some(({ isHealthy }) => isHealthy))
    .map((all) => all.map((one, i) => ({ ...one, number: i + 1 }))),
  isHostBound: fc.boolean(),
  gives: fc.constantFrom('slots', 'containers'),
  name: fc.constantFrom(
    'api',
    'API.shop',
    'shop_api',
    'backend',
    `backend.shop.${DOMAIN}`,
    'tasks.api',
    'box',
  ),
});
type Layout = typeof layouts extends fc.Arbitrary<infer T> ? T : never;

function zoneOf({ zones, replicas, isHostBound, gives }: Layout): MeshZone {
  const hosts = zones.map(
    (zone, i): ZoneHost => ({
      id: `h${i}`,
      name: `h${i}`,
      address: `10.0.0.${i + 1}`,
      alive: true,
      labels: zone ? { zone } : {},
    }),
  );
  const tasks = replicas.map(({ host, number }) =>
    task(`${number}`, hosts[host]!, {
      containerAddress: `10.208.${host}.${number}`,
      flat: true,
      names: ['box'],
      ...(host === FAR && { isFar: true }),
    }),
  );
  const slots = replicas.map(({ number }) => ({ slot: `${number}`, number }));
  const healthy = tasks.filter((_, i) => replicas[i]!.isHealthy);
  const api: ZoneService = {
    ...service('1', 'api', 'shop', healthy),
    starting: tasks.filter((one) => !healthy.includes(one)),
    aliases: ['backend'],
    addresses: { block: ipBlockOf('241.0.0.0')!, gives, slots, isSharded: false },
    ...(isHostBound && { isHostBound }),
  };
  const front = service('2', 'front', 'shop', [
    task('1', hosts[0]!, { containerAddress: CLIENT, flat: true }),
  ]);
  const zone = createMeshZone(DOMAIN, 'h0');
  const flat = hosts.map((_, i) => ipBlockOf(`10.208.${i}.0`)!);
  applyDelta(zone, { serial: 1, services: [api, front].map((one) => [one.id, one]), hosts, flat });
  return zone;
}

function wantedFirst({ zones, replicas, isHostBound }: Layout): number[] {
  const healthy = replicas.filter(({ isHealthy }) => isHealthy);
  const atSite = healthy.filter(({ host }) => host !== FAR);
  const inZone = atSite.filter(({ host }) => zones[0] !== undefined && zones[host] === zones[0]);
  const onHost = healthy.filter(({ host }) => isHostBound && host === 0);
  return [onHost, inZone, atSite, healthy].find(({ length }) => length > 0)!.map(({ number }) => number);
}

test('each healthy replica comes first equally often, by every name and between other lookups', async () => {
  const law = fc.property(layouts, (layout) => {
    const zone = zoneOf(layout);
    const firsts = Array.from({ length: ROTATIONS }, (_, rotation) => {
      const options = { client: CLIENT, rotation };
      ask(zone, layout.name, 'AAAA', options);
      const [first] = ask(zone, layout.name, 'A', options).answers;
      return Number(String(first?.data).split('.')[3]);
    });
    const wanted = wantedFirst(layout);
    expect(firsts.sort()).toEqual(wanted.flatMap((number) => Array(ROTATIONS / wanted.length).fill(number)));
  });
  await fc.assert(law, { numRuns: 60 });
});
