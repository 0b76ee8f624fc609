/** Plain containers on attachable networks, and services with a read-only socket (rules A3, A4). */
import { expect, it } from 'vitest';
import { parseAddressRange } from '../../../protocol/base/addresses/range.ts';
import type { GuestContainerChange } from '../../../protocol/control/commands/services/guests.ts';
import { namesVisibleToGuest } from '../../../protocol/network/dns/guests.ts';
import { guestAt } from '../../../protocol/network/overlay/guests.ts';
import type { OverlayPlan } from '../../../protocol/network/overlay/plan.ts';
import type { Host } from '../../../sim/machine/host.ts';
import { commandOk, deploy, runFor, serviceSpec, stateOf } from '../../../sim/mesh/mesh.ts';
import { load, mistakes } from '../compose/load-text.ts';
import { ofKind, told } from '../mesh/findings.ts';
import { atRest, hostOf, readyMesh } from '../mesh/scenario.ts';

const circlesWith = (host: Host, address: string): string[][] =>
  (JSON.parse(stateOf(host).network.told) as OverlayPlan).circles
    .map(({ members }) => members)
    .filter((members) => members.includes(address));

it("a worker's guest is known on its network alone, on all hosts, until it is gone", () => {
  const mesh = readyMesh(2, { range: parseAddressRange('10.208.0.0/12')!, workers: ['h2'] });
  const [one, two] = [hostOf(mesh, 1), hostOf(mesh, 2)];
  const everywhere = (name: string, Target: string) =>
    serviceSpec(name, 1, { Mode: { Global: {} }, Networks: [{ Target }] });
  deploy(mesh, one, everywhere('web', 'edge'), everywhere('db', 'back'));
  atRest(mesh, 30_000);
  const change = (wanted: GuestContainerChange): string => {
    const { result } = commandOk(mesh, two, { command: 'setGuest', ...wanted });
    runFor(mesh, 30_000);
    return Object(result).data.address;
  };
  const address = change({
    address: null,
    guest: { networks: ['edge'], names: ['tool'], resolvers: [], isEnclosed: false },
  });
  for (const host of [one, two]) expect(circlesWith(host, address).map(({ length }) => length)).toEqual([3]);
  const names = namesVisibleToGuest(stateOf(one), guestAt(stateOf(one), address)!);
  const ids = [one, two]
    .flatMap(({ engine }) => [...engine.containers.values()])
    .filter(({ seen }) => seen.name.startsWith('web.'))
    .map(({ seen }) => seen.id.slice(0, 12));
  expect(new Set(names.filter((name) => !name.includes('.')))).toEqual(new Set(['tool', 'web', ...ids]));
  change({ address, guest: null });
  for (const host of [one, two])
    expect([circlesWith(host, address), stateOf(host).zone.services.size]).toEqual([[], 2]);
});

it('a socket can be read-only, and a deploy says when a socket has all rights', () => {
  const mesh = readyMesh(1);
  const host = hostOf(mesh, 1);
  const fileOf = (keys: string): string => `services: {proxy: {image: b, ${keys}}}`;
  const notesOf = (keys: string): string => {
    const { result } = commandOk(mesh, host, {
      command: 'deploy',
      stack: 'st',
      services: load(fileOf(keys)).services,
    });
    return told(result);
  };
  const mount = "volumes: ['/var/run/docker.sock:/var/run/docker.sock']";
  expect(notesOf(mount)).not.toContain('socket-access');
  expect(notesOf('x-shoal: {socket: read-only}')).not.toContain('sock');
  expect([...stateOf(host).services.values()][0]?.spec.TaskTemplate.ContainerSpec.Labels).toMatchObject({
    'shoal.socket': 'read-only',
  });
  expect(
    notesOf("volumes: ['/run:/host:ro'], labels: [shoal.socket=read-only], x-shoal: {socket: read-only}"),
  ).toMatch(ofKind('socket-access', 'of /run'));
  expect(notesOf(mount)).toMatch(ofKind('socket-access', 'no longer'));
  expect(() => notesOf('x-shoal: {socket: read-only, engine-socket: true}')).toThrow('cannot be read-only');
  expect(mistakes(fileOf('x-shoal: {socket: readonly}'))[0]).toContain('expected read-only');
});
