/** The proxy's image follows shoal's default, unless an operator has named one (rule E9). */
import { expect, it } from 'vitest';
import { DEFAULT_PROXY_IMAGE } from '../../../../protocol/base/formats/domains.ts';
import { domainSettings, domainSettingsCommand } from '../../../../protocol/network/domains/documents.ts';
import { proxyPlan } from '../../../../protocol/network/domains/proxy.ts';
import { hostDnsFitness } from '../../../../protocol/network/domains/zones/hosts.ts';
import { runFor, stateOf } from '../../../../sim/mesh/mesh.ts';
import { deploying, usersMesh } from '../users.ts';
import { site } from './with-rules.ts';

const FORMER = 'caddy:2.11.3';

/** Release 0.8 has stored the image, and the proxies run it. */
function scene(image: string) {
  const world = usersMesh(2);
  const { mesh, tell } = world;
  tell(deploying('shop', [site('shop_web', 'a.test')]));
  tell({
    command: 'putObject',
    type: 'settings',
    name: 'domains',
    value: { root: null, email: null, image },
  });
  function report(index: number, running: string, ready?: string): void {
    mesh.hosts[index]!.agent?.loop.post({ kind: 'proxy', fault: null, image: running, ready });
    runFor(mesh, 5_000);
  }
  for (const index of [0, 1]) report(index, image);
  const turns = () => mesh.hosts.map((host) => proxyPlan(stateOf(host))?.patienceMs !== null);
  return { ...world, report, turns };
}

it.each([
  [FORMER, DEFAULT_PROXY_IMAGE],
  ['caddy:2.11.6', 'caddy:2.11.6'],
])('a mesh that has stored %s gets %s', (stored, wanted) => {
  expect(proxyPlan(scene(stored).state())?.image).toBe(wanted);
});

it('an image that an operator names stays, even if it has been a default, until they say `default`', () => {
  const { tell, state } = scene(FORMER);
  for (const change of [{ image: FORMER }, { email: 'a@a.test' }])
    tell(domainSettingsCommand(state(), change));
  expect(domainSettings(state()).image).toBe(FORMER);
  tell(domainSettingsCommand(state(), { image: 'default' }));
  expect(proxyPlan(state())).toMatchObject({ image: DEFAULT_PROXY_IMAGE, isImageSet: false });
});

it('a host that cannot pull the default stays in DNS, and holds up no other host', () => {
  const { mesh, state, report, turns } = scene(FORMER);
  expect(turns()).toEqual([false, false]);
  for (const index of [0, 1]) {
    report(index, FORMER, DEFAULT_PROXY_IMAGE);
    expect(turns()).toEqual([index === 0, index === 1]);
    expect(hostDnsFitness(state(), mesh.hosts[1 - index]!.id)).not.toBe('renewing');
    report(index, FORMER);
  }
  for (const index of [0, 1]) report(index, FORMER, DEFAULT_PROXY_IMAGE);
  expect(turns().filter(Boolean)).toHaveLength(1);
});

it.each([0, 1])('a host that pulls the default later waits for the one that has begun: %i', (first) => {
  const { report, turns } = scene(FORMER);
  for (const index of [first, 1 - first]) report(index, FORMER, DEFAULT_PROXY_IMAGE);
  expect(turns()).toEqual([first === 0, first === 1]);
  report(first, DEFAULT_PROXY_IMAGE);
  expect(turns()).toEqual([first === 1, first === 0]);
});
