/**
 * A mesh without a setting turns encryption on by itself, but never while a pair of hosts lacks a handshake,
 * and no pair that worked is cut off (rules X2, X11). The oracle reads the plans that the kernels were given.
 */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { isMeshEncryptionOn } from '../../protocol/network/overlay/encrypted.ts';
import { renew } from '../../sim/faults/upgrade.ts';
import { boot, cutPower, type Host, killAgent, startAgent } from '../../sim/machine/host.ts';
import { stateOf } from '../../sim/mesh/mesh.ts';
import {
  pairName,
  peerAt,
  problemsOf,
  setEncryption,
  type Tunnels,
  tunnelledMesh,
} from '../unit/mesh/network/tunnels.ts';
import { draw, SEEDS } from './projects.ts';

const NAMES = ['h1', 'h2', 'h3', 'h4'];
const PAIRS = NAMES.flatMap((one, at) => NAMES.slice(at + 1).map((other) => `${one} ${other}`));
/** A host that boots needs a moment to learn what has changed. */
const MAX_GAP_MS = 5_000;

const story = fc.record({
  older: fc.subarray(NAMES),
  lacking: fc.subarray(NAMES, { maxLength: 1 }),
  blocked: fc.subarray(PAIRS, { minLength: 1, maxLength: 2 }),
  /** the kind of obstacle that goes last */
  last: fc.constantFrom('older', 'lacking', 'blocked'),
  faults: fc.array(
    fc.record({
      kind: fc.constantFrom('power cut', 'short power cut', 'restart', 'block'),
      host: fc.nat(NAMES.length - 1),
      pair: fc.constantFrom(...PAIRS),
      afterMs: fc.integer({ min: 0, max: 3_000 }),
    }),
    { minLength: 5, maxLength: 5 },
  ),
});

const restart = (host: Host): void => {
  killAgent(host);
  startAgent(host);
};

const isHeldUp = ({ mesh, blocked }: Tunnels): boolean =>
  blocked.size > 0 || mesh.hosts.some(({ isOlder, net }) => isOlder || !net.wireGuard);

const pairsOf = ({ mesh: { hosts } }: Tunnels): [Host, Host][] =>
  hosts.flatMap((from) => hosts.flatMap((to): [Host, Host][] => (from === to ? [] : [[from, to]])));

/** Returns a check for every step, which fails if a pair is cut off. */
function connectionCheck(tunnels: Tunnels): () => void {
  const { mesh, hasSession } = tunnels;
  const workedAt = new Map<string, number>();
  return () => {
    for (const [from, to] of pairsOf(tunnels)) {
      const [way, back, name] = [peerAt(from, to), peerAt(to, from), `${from.name} to ${to.name}`];
      const arrives = way?.encryption?.sends ? hasSession(from, to) : back?.encryption?.takesPlain !== false;
      if (!way || !back || arrives) workedAt.set(name, mesh.world.now);
      expect(mesh.world.now - (workedAt.get(name) ?? 0), `${name} is cut off`).toBeLessThan(MAX_GAP_MS);
    }
  };
}

function expectAllEncrypted(tunnels: Tunnels): void {
  for (const [from, to] of pairsOf(tunnels))
    expect(peerAt(from, to)?.encryption).toMatchObject({ sends: true, takesPlain: false });
  expect(tunnels.mesh.hosts.flatMap(problemsOf)).toEqual([]);
}

it.each(SEEDS)('a mesh switches once all pairs have made a handshake, with seed %i', async (seed) => {
  const { older, lacking, blocked: closed, last, faults } = await draw(story, seed);
  const tunnels = tunnelledMesh({ hosts: NAMES.length, seed, older }, lacking);
  const { mesh, blocked } = tunnels;
  const expectConnections = connectionCheck(tunnels);
  function law(): void {
    const isOn = mesh.hosts.some((host) => host.agent && isMeshEncryptionOn(stateOf(host)));
    expect(isOn && isHeldUp(tunnels), 'has switched too early').toBe(false);
    expectConnections();
  }
  const run = (ms: number) => tunnels.run(ms, law);
  for (const pair of closed) blocked.add(pair);
  const cures = {
    older: () => mesh.hosts.filter(({ isOlder }) => isOlder).map(renew),
    lacking() {
      for (const host of mesh.hosts.filter(({ net }) => !net.wireGuard)) {
        host.net.wireGuard = 'works';
        restart(host);
      }
    },
    blocked: () => blocked.clear(),
  };
  const order = [...Object.values(cures).filter((cure) => cure !== cures[last]), cures[last]];
  run(15_000);
  for (const [at, { kind, host: index, pair, afterMs }] of faults.entries()) {
    const host = mesh.hosts[index]!;
    if (at % 2 === 1) order.shift()?.();
    run(afterMs);
    if (kind === 'restart') restart(host);
    // A port that is closed after the switch does cut the pair off (rule X3).
    else if (kind === 'block' && isHeldUp(tunnels)) blocked.add(pair);
    else if (kind !== 'block') {
      cutPower(host);
      delete host.net.plan;
      run(kind === 'power cut' ? 20_000 : 1_000);
      boot(host);
    }
    run(8_000);
  }
  order.shift()?.();
  run(25_000);
  for (const [one, other] of pairsOf(tunnels).filter((pair) => blocked.has(pairName(...pair))))
    expect(problemsOf(other)).toContain(`unencrypted ${one.name}`);
  blocked.clear();
  run(20_000);
  expectAllEncrypted(tunnels);
});

it.each(SEEDS)('`encrypt on` cuts no blocked pair off after power cuts, with seed %i', async (seed) => {
  const { blocked: closed, faults } = await draw(story, seed);
  const tunnels = tunnelledMesh({ hosts: NAMES.length, seed });
  const { mesh, blocked } = tunnels;
  const expectConnections = connectionCheck(tunnels);
  const run = (ms: number) => tunnels.run(ms, expectConnections);
  for (const pair of closed) blocked.add(pair);
  run(5_000);
  setEncryption(mesh, false);
  // The command comes either before the first power cut, or while its host is down.
  const isDuringCut = faults[0]!.host % 2 === 0;
  if (!isDuringCut) setEncryption(mesh, true);
  const victims = [NAMES.indexOf(closed[0]!.split(' ')[1]!), faults[1]!.host];
  for (const [at, index] of victims.entries()) {
    const host = mesh.hosts[index]!;
    run(faults[at]!.afterMs);
    cutPower(host);
    delete host.net.plan;
    run(20_000);
    if (at === 0 && isDuringCut) setEncryption(mesh, true);
    boot(host);
    run(25_000);
  }
  for (const [one, other] of pairsOf(tunnels)) {
    if (blocked.has(pairName(one, other))) expect(problemsOf(other)).toContain(`unencrypted ${one.name}`);
    else expect(peerAt(one, other)?.encryption).toMatchObject({ sends: true, takesPlain: false });
  }
  blocked.clear();
  run(20_000);
  expectAllEncrypted(tunnels);
});
