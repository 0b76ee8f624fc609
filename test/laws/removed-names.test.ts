/**
 * Removing a service opens nothing: no container asks the internet for one of its names (rule N8). Services
 * come and go by any command, on any host, also during a partition.
 */

import { expect, it } from 'vitest';
import { createRandom, randomBelow } from '../../protocol/base/random.ts';
import { DNS_CLIENT_LOCATION, type DnsClient } from '../../protocol/network/dns/client.ts';
import { lookUpName } from '../../protocol/network/dns/lookup.ts';
import { reservedDnsNames } from '../../protocol/network/dns/reserved.ts';
import { applyDelta, createMeshZone, zoneAsDelta } from '../../protocol/network/dns/zone.ts';
import type { Host } from '../../sim/machine/host.ts';
import { heal, runFor, split } from '../../sim/mesh/mesh.ts';
import { pick } from '../../sim/run/event.ts';
import { deploying, spec, usersMesh } from '../unit/mesh/users.ts';

const SEEDS = Array.from({ length: Number(process.env['SHOAL_TEST_SEEDS'] ?? 4) }, (_, at) => at + 1);
const STACKS = ['shop', 'blog'];
const NAMES = ['db', 'web', 'cache'];
const CONTAINER = { from: DNS_CLIENT_LOCATION.bridge, tasks: [] as unknown } as DnsClient;

/** Returns the names that the host's DNS would pass on. */
function forwarded(host: Host, names: readonly string[]): string[] {
  const { services, ...rest } = host.agent!.process.zone;
  const [zone, copy] = [createMeshZone('shoal.internal', host.id), createMeshZone('shoal.internal', host.id)];
  applyDelta(zone, { serial: 1, ...rest, services: [...services] });
  applyDelta(copy, zoneAsDelta(zone));
  return names.filter((name) => lookUpName(copy, name, CONTAINER).kind === 'outside');
}

const service = (stack: string, name: string) =>
  spec(`${stack}_${name}`, {}, { Networks: [{ Target: 'back', Aliases: [`my-${name}`] }] });

it.each(SEEDS)('a name that a service has had stays in the mesh, seed %i', (seed) => {
  const { mesh, tell } = usersMesh(3, { seed });
  const random = createRandom(seed);
  const had = new Set<string>();
  function act(stack: string, host: number): void {
    const names = NAMES.filter(() => randomBelow(random, 2) === 0);
    const services = names.map((name) => service(stack, name));
    const kind = randomBelow(random, 4);
    if (kind === 0) tell({ command: 'removeStack', stack }, undefined, host);
    else if (kind === 1)
      tell({ command: 'removeServices', services: [`${stack}_${pick(random, NAMES)}`] }, undefined, host);
    else if (tell(deploying(stack, services, { prune: true }), undefined, host) === '')
      for (const name of names)
        for (const form of [name, `my-${name}`, `tasks.${name}`, `1.${name}`, `_80._tcp.${name}`])
          had.add(`${form}.${stack}`);
  }
  for (let step = 0; step < 8; step++) {
    if (step % 3 === 2) split(mesh, mesh.hosts.slice(0, 1), mesh.hosts.slice(1));
    for (const [at, stack] of STACKS.entries()) act(stack, at + 1);
    heal(mesh);
    runFor(mesh, 45_000);
    const strangers = ['www.shop', 'www.db.shop', 'db.com'];
    for (const host of mesh.hosts) expect(forwarded(host, [...had, ...strangers])).toEqual(strangers);
  }
  expect(had.size).toBeGreaterThan(0);
});

it('a name is given up after 30 days', () => {
  const { mesh, tell, state } = usersMesh(1);
  tell(deploying('dev', [service('dev', 'web')]));
  tell({ command: 'removeStack', stack: 'dev' });
  runFor(mesh, 30_000);
  expect(forwarded(mesh.hosts[0]!, ['web.dev'])).toEqual([]);
  const later = (days: number) => reservedDnsNames({ ...state(), wall: state().wall + days * 86_400_000 });
  expect([later(29), later(32)]).toEqual([['my-web.dev', 'web.dev'], []]);
});
