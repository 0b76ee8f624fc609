/** A zone that follows changes of single tasks, also in another thread, equals one that is loaded at once. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { deltaOfPatch, patchOfDelta } from '../../protocol/network/dns/patch.ts';
import { applyDelta, createMeshZone, type MeshZone } from '../../protocol/network/dns/zone.ts';
import type { ZoneDelta, ZoneService, ZoneTask } from '../../protocol/network/dns/zone-view.ts';

const taskOf = (slot: number, variant = 0): ZoneTask => ({
  slot: `${slot}`,
  host: variant % 2 === 0 ? 'h1' : 'h2',
  hostName: 'one',
  hostAddress: '10.0.0.1',
  containerAddress: `10.64.0.${(slot + variant) % 4}`,
  flat: true,
  names: [`shop-web-${slot}`, `shared${variant}`],
  ports: [{ protocol: 'tcp', target: 80 + variant, published: 0 }],
  suspect: false,
});

const serviceOf = (id: string, over: Partial<ZoneService>): ZoneService => ({
  id,
  name: id,
  fullName: `shop_${id}`,
  stack: 'shop',
  tasks: [],
  ...over,
});

const tasks = fc.array(
  fc.tuple(fc.integer({ min: 1, max: 5 }), fc.nat(2)).map(([slot, variant]) => taskOf(slot, variant)),
  { maxLength: 5 },
);
const clients = fc.array(fc.nat(3).map((at): [string, string] => [`10.64.0.${at}`, `${at + 1}`]));
const rarely = fc.constantFrom<Partial<ZoneService>>(
  {},
  {},
  {},
  { hostname: 'shared0' },
  { isRemoved: true },
);
const change = fc
  .tuple(fc.constantFrom('web', 'db'), fc.option(fc.record({ tasks, starting: tasks, clients })), rarely)
  .map(([id, lists, more]): ZoneDelta['services'][number] => [
    id,
    lists && serviceOf(id, { ...lists, ...more }),
  ]);

const contentOf = (zone: MeshZone) => ({
  names: [...zone.nodes].map(([name, { owners, below }]) => `${name} ${owners.length} ${below}`).sort(),
  addresses: [...zone.localTasks.values()]
    .flat()
    .map(({ entry, ...rest }) => `${entry.id} ${JSON.stringify(rest)}`)
    .sort(),
  taskNames: [...zone.taskNames]
    .flatMap(([name, of]) => [...of.keys()].map(({ id }) => `${name} ${id}`))
    .sort(),
  services: Object.fromEntries([...zone.services].map(([id, { service }]) => [id, service])),
});

const emptyZone = (): MeshZone => createMeshZone('shoal.internal', 'h1');

it('any changes lead to the zone of their last state, here and in a copy that gets patches', async () => {
  await fc.assert(
    fc.property(fc.array(change, { maxLength: 8 }), (changes) => {
      const [here, copy, loaded] = [emptyZone(), emptyZone(), emptyZone()];
      for (const one of changes) {
        const delta = { serial: 1, services: [one] };
        const patch = structuredClone(patchOfDelta(here, delta));
        applyDelta(here, delta);
        applyDelta(copy, deltaOfPatch(copy, patch));
      }
      applyDelta(loaded, { serial: 1, services: [...new Map(changes)] });
      expect(contentOf(here)).toEqual(contentOf(loaded));
      expect(contentOf(copy)).toEqual(contentOf(loaded));
    }),
    { numRuns: 200 },
  );
});

it('the patch for one changed task of a thousand has only that task', () => {
  const all = Array.from({ length: 1_000 }, (_, at) => taskOf(1_000 + at));
  const zone = emptyZone();
  applyDelta(zone, { serial: 1, services: [['web', serviceOf('web', { tasks: all })]] });
  const changed = taskOf(1_400, 1);
  const services: ZoneDelta['services'] = [['web', serviceOf('web', { tasks: all.with(400, changed) })]];
  expect(patchOfDelta(zone, { serial: 2, services }).services[0]?.[1]?.tasks).toEqual([
    { keep: 400 },
    { drop: 1 },
    { add: changed },
    { keep: 599 },
  ]);
});
