/** While a name passes to another service, it leads the running containers to one that works (rule C91). */

import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { dnsClientAt } from '../../../../protocol/network/dns/client.ts';
import { lookUpName } from '../../../../protocol/network/dns/lookup.ts';
import { applyDelta, createMeshZone } from '../../../../protocol/network/dns/zone.ts';
import { type Mesh, runFor, stateOf } from '../../../../sim/mesh/mesh.ts';
import {
  addressesOfImage,
  begin,
  deployChecking,
  deployFile,
  on,
  order,
  PAUSES,
  service,
  start,
} from './stack.ts';

/** Lists the services to whose tasks `pg` leads the containers of an image. */
function found(mesh: Mesh, image: string): string[] {
  const state = stateOf(mesh.hosts[0]!);
  const zone = createMeshZone('shoal.internal', state.self);
  const flat = state.zone.flat!.split(',').map(Number);
  applyDelta(zone, { serial: 1, services: [...state.zone.services], flat });
  return addressesOfImage(mesh, image).map((address) => {
    const answer = lookUpName(zone, 'pg', dnsClientAt(zone, address));
    const subject = answer.kind === 'owner' ? answer.owner.subject : undefined;
    return subject?.kind === 'service' && subject.entry.service.tasks.length > 0
      ? subject.entry.service.name
      : 'nothing';
  });
}

const server = (image: string, ...aliases: string[]) =>
  service(`${image}-5432`, undefined, on('back', ...aliases));
const web = (version: string) => service(`web:${version}-80`, 8080, on('back'));

function withData(spec: ServiceSpec): ServiceSpec {
  spec.TaskTemplate.ContainerSpec.Mounts = [{ Type: 'volume', Source: spec.Name, Target: '/data' }];
  return spec;
}

const FORMER_OWNERS: [string, ServiceSpec, ServiceSpec[], string][] = [
  ['stays', server('old:good', 'pg'), [server('old:good')], 'old'],
  ['is pruned', server('old:good', 'pg'), [], 'old'],
  ['is pruned and has that name', server('pg:good'), [], 'pg'],
];

it.each(FORMER_OWNERS)('clients keep a service that %s while the new one crashes', (_, old, kept, name) => {
  const mesh = start(old, web('one'));
  const check = () => expect(found(mesh, 'web')).toEqual([name]);
  expect(deployChecking(mesh, [...kept, server('new:bad', 'pg'), web('one')], check)).toBe(false);
});

it.each(FORMER_OWNERS)('new containers never get a service that %s', (_, old, kept, name) => {
  const mesh = start(old, web('one'));
  const seen = new Set<string>();
  function eachLook(): void {
    for (const image of ['web:two', 'new']) expect(found(mesh, image)).not.toContain(name);
    for (const one of found(mesh, 'web:one')) seen.add(one);
  }
  expect(deployFile(mesh, [...kept, server('new:good', 'pg'), web('two')], { eachLook })).toBe(true);
  runFor(mesh, 5_000);
  expect([seen.has(name), seen.has('nothing'), found(mesh, 'web')]).toEqual([true, false, ['new']]);
});

it('a second deploy that takes the first one over keeps the name too', () => {
  const mesh = start(server('old:good', 'pg'), web('one'));
  const file = (image: string) => [server('old:good'), server(image, 'pg'), web('one')];
  begin(mesh, file('new:good'));
  runFor(mesh, 1_000);
  const check = () => expect(found(mesh, 'web')).toEqual(['old']);
  begin(mesh, file('new:other'));
  runFor(mesh, 1_000);
  check();
  runFor(mesh, 40_000);
  expect(found(mesh, 'web')).toEqual(['new']);
});

it('the name passes at once to a service that already serves', () => {
  const mesh = start(server('old:good', 'pg'), server('new:good'), web('one'), server('api:one'));
  begin(mesh, [server('old:good'), server('new:good', 'pg'), web('one'), server('api:two')]);
  runFor(mesh, 200);
  expect(found(mesh, 'web')).toEqual(['new']);
});

it('no client finds a service with data once its successor may have copied that data', () => {
  const mesh = start(withData(server('old:good', 'pg')), web('one'));
  begin(mesh, [withData(server('old:good')), withData(server('new:good', 'pg')), web('one')]);
  runFor(mesh, 200);
  expect(found(mesh, 'web')).toEqual(['nothing']);
  runFor(mesh, 5_000);
  expect(found(mesh, 'web')).toEqual(['new']);
});

it('an undo gives all containers the former service again', () => {
  const mesh = start(server('old:good', 'pg'), web('one'));
  expect(deployFile(mesh, [server('new:bad', 'pg'), web('two')])).toBe(false);
  runFor(mesh, 30_000);
  expect(found(mesh, 'web')).toEqual(['old']);
});

it('all clients get a new service that works and stays after a failed deploy', () => {
  const mesh = start(server('old:good', 'pg'), web('one'), server('api:one'));
  const failing = { ...server('api:bad'), ...PAUSES };
  expect(deployFile(mesh, [server('old:good'), server('new:good', 'pg'), web('one'), failing])).toBe(false);
  runFor(mesh, 30_000);
  expect(found(mesh, 'web')).toEqual(['new']);
});

it('a renamed database leaves its name to the alias of its successor', () => {
  const mesh = start(withData(server('pg:good')), web('one'));
  begin(mesh, [withData(server('new:good', 'pg')), web('one')]);
  runFor(mesh, 6_000);
  expect(found(mesh, 'web')).toEqual(['new']);
});

it.each([
  ['blue', 'green', false],
  ['green', 'blue', false],
  ['blue', 'green', true],
  ['green', 'blue', true],
])('an alias of two services outlives the stop of %s, and leads to %s (data: %s)', (stopped, other, data) => {
  const both = [server('blue:good', 'pg'), server('green:good', 'pg')];
  const mesh = start(...(data ? both.map(withData) : both), web('one'));
  order(mesh, { command: 'stop', names: [`s_${stopped}`] });
  runFor(mesh, 15_000);
  expect(found(mesh, 'web')).toEqual([other]);
});

it('a database keeps a shared alias while it restarts', () => {
  const mesh = start(...[server('blue:good', 'pg'), server('green:good', 'pg')].map(withData), web('one'));
  const [first] = found(mesh, 'web');
  begin(mesh, [withData(server(`${first}:two`, 'pg'))], { prune: false });
  const seen = new Set<string>();
  for (let looks = 0; looks < 50; looks++) {
    runFor(mesh, 200);
    seen.add(found(mesh, 'web')[0]!);
  }
  expect(seen).toEqual(new Set([first, 'nothing']));
});
