/** SRV records exist for every port number, and name only ports that the client can reach (rule N31). */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { ipBlockOf } from '../../protocol/base/addresses/range.ts';
import { applyDelta } from '../../protocol/network/dns/zone.ts';
import { brief, DOMAIN, hosts, mesh, STRANGER, service, task } from '../unit/naming/mesh.ts';
import { SEEDS } from './projects.ts';

const CLIENT = '10.208.1.200';
const PUBLISHED = 30_000;

const story = fc.record({
  port: fc.integer({ min: 1, max: 65_535 }),
  protocol: fc.constantFrom('tcp' as const, 'udp' as const),
  isPublished: fc.boolean(),
  places: fc.array(fc.constantFrom(...hosts), { maxLength: 4 }),
  network: fc.constantFrom('front', 'back'),
  name: fc.constantFrom('app', 'app.shop', `app.${DOMAIN}`, `shop_app.${DOMAIN}`),
});

const taskAt = (slot: number, containerAddress: string, host = hosts[0]!) =>
  task(String(slot), host, { containerAddress, flat: true });

it.each(SEEDS)('a port number leads to the tasks that the client can reach, with seed %i', async (seed) => {
  const law = fc.property(story, ({ port, protocol, isPublished, places, network, name }) => {
    const ports = [{ protocol, target: port, published: PUBLISHED }];
    const tasks = places.map((host, at) => ({
      ...taskAt(at + 1, `10.208.${hosts.indexOf(host) + 1}.${at + 2}`, host),
      ports: isPublished ? ports : [],
    }));
    const services = [
      { ...service('20', 'app', 'shop', tasks), networks: ['back'] },
      { ...service('21', 'client', 'shop', [taskAt(1, CLIENT)]), networks: [network] },
      // Another stack publishes that port under the same short name.
      { ...service('19', 'app', 'blog', [{ ...taskAt(1, '10.208.1.99'), ports }]), networks: ['blog'] },
    ];
    const zone = mesh();
    const flat = [1, 2, 3].map((number) => ipBlockOf(`10.208.${number}.0`)!);
    applyDelta(zone, { serial: 8, services: services.map((one) => [one.id, one]), flat });
    const ask = (base: string, client: string) =>
      brief(zone, `_${port}._${protocol}.${base}`, 'SRV', { client, transport: 'tcp' })
        .replace(' SOA', '')
        .split(' ');
    const recordsAt = (number: number) =>
      places.flatMap(({ alive }, at) => (alive ? `${number}:${at + 1}.app.shop.${DOMAIN}` : []));
    const fromOutside = isPublished ? recordsAt(PUBLISHED) : [];
    expect(ask(name, CLIENT)).toEqual(['NOERROR', ...(network === 'back' ? recordsAt(port) : fromOutside)]);
    expect(ask(`app.shop.${DOMAIN}`, STRANGER)).toEqual(['NOERROR', ...fromOutside]);
  });
  await fc.assert(law, { seed, numRuns: 40 });
});
