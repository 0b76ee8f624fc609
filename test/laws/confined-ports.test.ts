/**
 * A port is open to outside clients exactly on the hosts that its service's constraints and site allow,
 * unless it says `mode: ingress`. Every host itself reaches it, and no deploy closes or widens it
 * unasked (rule E1).
 */
import { expect, it } from 'vitest';
import { parseAddressRange } from '../../protocol/base/addresses/range.ts';
import { createRandom, randomBelow } from '../../protocol/base/random.ts';
import { ingressPortsToOpen } from '../../protocol/network/overlay/ingress-ports.ts';
import { runFor, stateOf } from '../../sim/mesh/mesh.ts';
import { pick } from '../../sim/run/event.ts';
import { load } from '../unit/compose/load-text.ts';
import { deploying, usersMesh } from '../unit/mesh/users.ts';

const SEEDS = Array.from({ length: Number(process.env['SHOAL_TEST_SEEDS'] ?? 6) }, (_, at) => at + 1);
const HOSTS = ['h1', 'h2', 'h3'];
const HOME = ['h2', 'h3'];

interface File {
  constraint: string;
  site: string;
  mode: string;
}

const servicesOf = ({ constraint, site, mode }: File) =>
  load(`${site && `x-shoal: {site: ${site}}`}
services:
  web:
    image: web
    ports: [{published: 8096, target: 80${mode && `, mode: ${mode}`}}]
    deploy: {placement: {constraints: [${constraint}]}}`).services;

function allowedHosts({ constraint, site, mode }: File, labelled: ReadonlySet<string>): string[] {
  if (mode === 'ingress') return HOSTS;
  const [subject, operator, value] = constraint.split(' ');
  const has = (host: string): boolean => (subject === 'node.hostname' ? host === value : labelled.has(host));
  const fit = HOSTS.filter((host) => !constraint || has(host) === (operator === '=='));
  const atSite = fit.filter((host) => HOME.includes(host));
  // A service whose constraints rule out the whole site belongs elsewhere.
  return site && atSite.length > 0 ? atSite : fit;
}

it.each(SEEDS)('a port is open where its service belongs, seed %i', (seed) => {
  const { mesh, tell } = usersMesh(3, { seed, range: parseAddressRange('10.208.0.0/21')!, home: HOME });
  const random = createRandom(seed);
  const labelled = new Set<string>();
  const draw = (): File => ({
    constraint: pick(random, ['', 'node.hostname == h1', 'node.hostname != h3', 'node.labels.disk == ssd']),
    site: pick(random, ['', 'home']),
    mode: pick(random, ['', '', '', 'ingress']),
  });
  function openHosts(): string[] {
    runFor(mesh, 60_000);
    const entries = mesh.hosts.map((host) => ingressPortsToOpen(stateOf(host)));
    expect(entries).toMatchObject(HOSTS.map(() => [{ port: 8096 }]));
    return HOSTS.filter((_, at) => !entries[at]![0]!.isConfined);
  }
  function relabel(host: string, isSet: boolean): void {
    labelled[isSet ? 'add' : 'delete'](host);
    tell({
      command: 'setHostLabels',
      host,
      set: isSet ? { disk: 'ssd' } : {},
      remove: isSet ? [] : ['disk'],
    });
  }
  relabel('h2', true);
  let file = draw();
  expect(tell(deploying('st', servicesOf(file)))).toBe('');
  for (let step = 0; step < 6; step++) {
    const before = openHosts();
    expect(before, JSON.stringify(file)).toEqual(allowedHosts(file, labelled));
    if (randomBelow(random, 3) === 0) {
      const host = pick(random, ['h1', 'h3']);
      relabel(host, !labelled.has(host));
      continue;
    }
    file = draw();
    const closes = before.some((host) => !allowedHosts(file, labelled).includes(host));
    const asks = closes || (file.mode === 'ingress' && before.length < HOSTS.length);
    expect(tell(deploying('st', servicesOf(file)))).toEqual(
      asks ? expect.stringContaining('mode: ingress') : '',
    );
    if (!asks) continue;
    expect(openHosts()).toEqual(before);
    expect(tell(deploying('st', servicesOf(file), { confirm: 'all' }))).toBe('');
  }
});
