/** Plays random commands of an admin and a deployer against a model of what is granted (rule A10). */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { GRANT_KINDS, type Grant } from '../../../../protocol/base/contract/users.ts';
import { grantCovers, normalizeGrant } from '../../../../protocol/base/formats/grants.ts';
import type { Command } from '../../../../protocol/base/input.ts';
import { createRandom, randomBelow } from '../../../../protocol/base/random.ts';
import { stackServices } from '../../../../protocol/model/services/find.ts';
import { runFor } from '../../../../sim/mesh/mesh.ts';
import { CI, content, deploying, PRIVILEGED, secret, spec, usersMesh, volume } from '../users.ts';

const STEPS = 20;
const SEEDS = Array.from({ length: 6 }, (_, at) => at + 1);
const THINGS: Grant[] = [
  { kind: 'port', name: '18080' },
  { kind: 'domain', name: 'shop.test' },
  { kind: 'secret', name: 'mail_key' },
  { kind: 'network', name: 'outer' },
  { kind: 'volume', name: 'media' },
];
const VPN = spec('shop_vpn', { ...PRIVILEGED, ...secret('vpn_key') }, { Networks: [{ Target: 'vpn' }] });

function serviceWith(name: string, things: readonly Grant[]): ServiceSpec {
  const has = (kind: string): boolean => things.some((one) => one.kind === kind);
  const container = {
    ...(has('secret') && secret('mail_key')),
    ...(has('volume') && { Mounts: [volume('media')] }),
  };
  return spec(name, container, {
    ...(has('port') && { EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort: 18080 }] } }),
    ...(has('domain') && { Labels: { 'shoal.host': 'shop.test' } }),
    ...(has('network') && { Networks: [{ Target: 'outer' }] }),
  });
}

it.each(SEEDS)('a deployer can return, and gains nothing that no admin gave: seed %i', (seed) => {
  const random = createRandom(seed);
  const pick = <T>(all: readonly T[]): T => all[randomBelow(random, all.length)]!;
  const { mesh, tell, tried, state } = usersMesh(1);
  const roots = seed % 2 === 0 ? [VPN] : [];
  const release = (name: string, things: Grant[]) =>
    deploying('shop', [serviceWith(name, things), ...roots], { prune: true, confirm: 'all' });
  const present = () => {
    const service = stackServices(state(), 'shop').find(
      ({ name, deferred }) => name !== VPN.Name && !deferred?.pruned,
    );
    const text = JSON.stringify(service?.spec ?? {});
    return { name: service?.name ?? 'shop_web', things: THINGS.filter(({ name }) => text.includes(name)) };
  };
  for (const name of ['mail_key', 'vpn_key']) tell({ command: 'setFile', file: content(name), stack: null });
  const granted = new Set(THINGS.filter(() => pick([true, true, false])));
  expect(tell(release('shop_web', [...granted]))).toBe('');
  // A deployer may not take over the deploy that creates a privileged service.
  runFor(mesh, 15_000);

  for (let step = 0; step < STEPS; step++) {
    const before = present();
    const user = pick([CI, CI, undefined]);
    const thing = pick(THINGS);
    const some = pick([THINGS, [...granted]]).filter(() => pick([true, true, false]));
    const what = pick<Command>([
      release(before.name, some),
      release(before.name, some),
      release(pick(['shop_web', 'shop_app']), before.things),
      { command: 'rollback', service: before.name },
      { command: 'rollbackStack', stack: 'shop', force: true },
      roots.length > 0
        ? { command: 'removeServices', services: [before.name] }
        : { command: 'removeStack', stack: 'shop' },
      { command: pick(['grant', 'revoke'] as const), stack: 'shop', grants: [thing] },
    ]);
    const isDone = tell(what, user) === '';
    const after = present();
    const about = `step ${step}: ${what.command} by ${user?.name ?? 'an admin'}`;
    const gained = after.things.filter((one) => after.name !== before.name || !before.things.includes(one));
    if (isDone && !user) {
      for (const one of before.things) if (!after.things.includes(one)) granted.delete(one);
      for (const one of what.command === 'deploy' ? after.things : gained) granted.add(one);
      if (what.command === 'removeStack') granted.clear();
      if (what.command === 'grant') granted.add(thing);
      if (what.command === 'revoke') granted.delete(thing);
    }
    expect(
      gained.filter((one) => !granted.has(one)),
      about,
    ).toEqual([]);
    if (before.things.every((one) => granted.has(one)))
      expect(tried(release(before.name, before.things)), about).toBe('');
    for (const one of THINGS)
      expect(tried(release('shop_new', [one])), about).toMatch(granted.has(one) ? /^$/ : /may not give/);
    expect(tried(deploying('pr-1', [serviceWith('pr-1_web', [thing])])), about).not.toBe('');
    expect(tried(deploying('shop', [spec('shop_new', secret('vpn_key'))])), about).toContain('may not');
  }
});

it('a typed grant is refused, or has a stored form that can be typed again', async () => {
  const part = fc.constantFrom(
    '80',
    '0',
    'auto',
    ':',
    '/',
    'TCP',
    '/udp',
    '127.0.0.1:',
    'A.test',
    'http://',
    ':ro',
    ' ',
    '*.',
  );
  const property = fc.property(
    fc.constantFrom(...GRANT_KINDS),
    fc.array(part, { maxLength: 4 }),
    (kind, parts) => {
      const grant = normalizeGrant({ kind, name: parts.join('') });
      if ('why' in grant) expect(grant.why).toContain(`--${kind}`);
      else expect([normalizeGrant(grant), grantCovers(grant, grant)]).toEqual([grant, true]);
    },
  );
  await fc.assert(property, { seed: 1, numRuns: 1_000 });
});
