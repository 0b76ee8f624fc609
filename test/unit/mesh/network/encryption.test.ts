import { describe, expect, it } from 'vitest';
import { parseAddressRange } from '../../../../protocol/base/addresses/range.ts';
import { pairEncryption, wireGuardOf } from '../../../../protocol/network/overlay/encryption.ts';
import { type Host, killAgent, startAgent } from '../../../../sim/machine/host.ts';
import {
  addHost,
  commandOk,
  deploy,
  type Mesh,
  runFor,
  serviceSpec,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { atRest, hostOf, readyMesh } from '../scenario.ts';

const RANGE = parseAddressRange('10.208.0.0/21')!;

function install(host: Host, wireGuard: Host['net']['wireGuard']): void {
  host.net.wireGuard = wireGuard;
  killAgent(host);
  startAgent(host);
}

function meshOf(...hosts: Host['net']['wireGuard'][]): Mesh {
  const mesh = readyMesh(hosts.length, { range: RANGE });
  encrypt(mesh, false);
  for (const [at, wireGuard] of hosts.entries()) install(hostOf(mesh, at + 1), wireGuard);
  runFor(mesh, 10_000);
  return mesh;
}

const encrypt = (mesh: Mesh, isOn: boolean) =>
  commandOk(mesh, hostOf(mesh, 1), {
    command: 'putObject',
    type: 'encryption',
    name: 'overlay',
    value: { isOn },
  });

const peerAt = (from: Host, to: Host) => from.net.plan?.peers.find(({ block }) => block === to.net.block);
const sendsPlain = (from: Host, to: Host): boolean =>
  peerAt(from, to) !== undefined && !peerAt(from, to)?.encryption?.sends;
const pairsOf = ({ hosts }: Mesh): [Host, Host][] =>
  hosts.flatMap((from) => hosts.flatMap((to): [Host, Host][] => (from === to ? [] : [[from, to]])));
const statesOf = (mesh: Mesh): string[] => [
  ...new Set(pairsOf(mesh).map(([from, to]) => pairEncryption(stateOf(from), from.id, to.id))),
];

/** Runs the mesh in small steps, and checks the plans of every pair after each. */
function watch(mesh: Mesh, ms: number, holds: (from: Host, to: Host) => boolean): void {
  for (let passed = 0; passed < ms; passed += 2) {
    runFor(mesh, 2);
    for (const [from, to] of pairsOf(mesh))
      if (!holds(from, to)) throw new Error(`${from.id} to ${to.id} after ${passed} ms`);
  }
}

const isTaken = (from: Host, to: Host): boolean =>
  !sendsPlain(from, to) || peerAt(to, from)?.encryption?.takesPlain !== false;

describe('encryption between hosts', () => {
  it('changes over both ways, and no host refuses what another one sends (rules X2, X4)', () => {
    const mesh = meshOf('works', 'works', 'works');
    const [one, two] = mesh.hosts as [Host, Host];
    encrypt(mesh, true);
    watch(mesh, 2_000, isTaken);
    expect(statesOf(mesh)).toEqual(['encrypted']);
    const { key } = wireGuardOf(stateOf(two), two.id)!;
    expect(peerAt(one, two)).toMatchObject({
      mtu: 1_440,
      encryption: { key, sends: true, takesPlain: false },
    });
    encrypt(mesh, false);
    watch(mesh, 2_000, isTaken);
    expect(statesOf(mesh)).toEqual(['plain']);
    expect(peerAt(one, two)).not.toHaveProperty('encryption');
  });

  it('routes straight into WireGuard only where both hosts take such packets (rule X12)', () => {
    const mesh = meshOf('works', 'works', 'works');
    const routed = () =>
      pairsOf(mesh).flatMap(([from, to]) => (peerAt(from, to)?.isRouted ? `${from.name} ${to.name}` : []));
    expect(routed()).toEqual([]);
    encrypt(mesh, true);
    watch(mesh, 2_000, (from, to) => !(sendsPlain(from, to) && peerAt(from, to)?.isRouted));
    expect(routed()).toHaveLength(6);
    // The previous release leaves the field in its lease, since it does not see it.
    hostOf(mesh, 3).isOlder = true;
    install(hostOf(mesh, 3), 'works');
    runFor(mesh, 5_000);
    expect(routed().filter((pair) => !pair.startsWith('h3'))).toEqual(['h1 h2', 'h2 h1']);
  });

  it('waits for the handshake, and never goes back after it (rules X2, X3)', () => {
    const mesh = meshOf('blocked', 'blocked');
    encrypt(mesh, true);
    watch(mesh, 2_000, sendsPlain);
    expect(statesOf(mesh)).toEqual(['changing']);
    for (const host of mesh.hosts) install(host, 'works');
    runFor(mesh, 10_000);
    expect(statesOf(mesh)).toEqual(['encrypted']);
    install(hostOf(mesh, 1), 'blocked');
    install(hostOf(mesh, 2), null);
    watch(mesh, 10_000, (from, to) => !sendsPlain(from, to));
  });

  it('holds from the first packet of a host that joins, even one without a key (rule X2)', () => {
    const mesh = meshOf('works', 'works');
    encrypt(mesh, true);
    runFor(mesh, 2_000);
    const late = addHost(mesh);
    watch(mesh, 10_000, (from, to) => !sendsPlain(from, to));
    expect(peerAt(hostOf(mesh, 1), late)?.encryption).toEqual({ key: null, sends: true, takesPlain: false });
  });

  it("keeps names off another host's published ports, also while its tunnel is down (rule X3)", () => {
    const mesh = meshOf('works', 'works');
    const [asked, other] = mesh.hosts as [Host, Host];
    deploy(mesh, asked, serviceSpec('web', 2));
    atRest(mesh, 10_000);
    runFor(mesh, 15_000);
    const task = () =>
      [...asked.agent!.process.zone.services.values()]
        .flatMap((service) => service.tasks)
        .find(({ host }) => host === other.id);
    encrypt(mesh, true);
    runFor(mesh, 2_000);
    expect(task()).toMatchObject({ overlayOnly: 'direct', suspect: false });
    asked.net.lost = [other.net.block!];
    const up = { ...stateOf(asked).network.up!, lost: asked.net.lost };
    asked.agent!.loop.post({ kind: 'network', up, failure: null });
    runFor(mesh, 100);
    expect(task()).toMatchObject({ flat: true, suspect: true });
    expect(task()).not.toHaveProperty('lost');
    encrypt(mesh, false);
    runFor(mesh, 2_000);
    expect(task()).toMatchObject({ lost: true });
    expect(task()).not.toHaveProperty('overlayOnly');
  });
});
