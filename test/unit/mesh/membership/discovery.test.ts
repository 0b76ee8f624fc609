/** Hosts dial missing members that announce themselves by multicast (rule V8). */
import { beforeEach, expect, it } from 'vitest';
import type { Effect } from '../../../../protocol/base/effect.ts';
import type { State } from '../../../../protocol/base/state.ts';
import { decode, encode } from '../../../../protocol/base/wire/codec.ts';
import {
  DISCOVERY_ANNOUNCE_MS,
  discoveryWarning,
  hearAnnouncement,
  seekMissingHosts,
} from '../../../../protocol/membership/verdict/discovery.ts';
import { cutPower } from '../../../../sim/machine/host.ts';
import { type Mesh, runFor, stateOf } from '../../../../sim/mesh/mesh.ts';
import { hostOf, readyMesh } from '../scenario.ts';

const AT = '10.9.9.9';
let mesh: Mesh;
let said: Uint8Array;

/** Effects of an announcement on one host. */
function heardBy(state: State, bytes: Uint8Array): Effect[] {
  state.out.effects = [];
  hearAnnouncement(state, bytes, AT);
  return state.out.effects.splice(0).filter(({ kind }) => kind !== 'log');
}

const spoilt = (change: Record<string, unknown>): Uint8Array =>
  encode({ ...(decode(said) as Record<string, unknown>), ...change });

beforeEach(() => {
  mesh = readyMesh(3);
  const state = stateOf(hostOf(mesh, 3));
  state.membership.discovery.announcedAt = Number.NEGATIVE_INFINITY;
  seekMissingHosts(state);
  const seek = state.out.effects.splice(0).find((effect) => effect.kind === 'seek');
  said = seek!.announcement;
});

it('an announcement makes hosts dial a missing member from time to time, but never a present one', () => {
  expect(heardBy(stateOf(hostOf(mesh, 1)), said)).toEqual([]);
  cutPower(hostOf(mesh, 3));
  runFor(mesh, 20_000);
  const state = stateOf(hostOf(mesh, 1));
  expect(heardBy(state, said)).toEqual([{ kind: 'dial', at: { address: AT, port: 7946 } }]);
  expect(heardBy(state, said)).toEqual([]);
  runFor(mesh, 5_000);
  expect(heardBy(state, said)).toHaveLength(1);
});

it('a host keeps its turn however often one other host has announced itself', () => {
  const state = stateOf(hostOf(mesh, 1));
  for (let i = 0; i < 100; i++) heardBy(state, said);
  state.membership.discovery.announcedAt -= DISCOVERY_ANNOUNCE_MS;
  seekMissingHosts(state);
  expect(state.out.effects.map(({ kind }) => kind)).toContain('seek');
});

it('an announcement of a stranger is ignored', () => {
  cutPower(hostOf(mesh, 3));
  runFor(mesh, 20_000);
  const state = stateOf(hostOf(mesh, 1));
  const forged = [
    new Uint8Array(),
    new Uint8Array(900).fill(0xc1),
    spoilt({ mesh: 'another' }),
    spoilt({ port: 22 }),
    spoilt({ sig: new Uint8Array(64) }),
    spoilt({ chain: new Uint8Array([0x90]) }),
  ];
  for (const bytes of forged) expect(heardBy(state, bytes)).toEqual([]);
  expect(heardBy(state, said)).toHaveLength(1);
});

it('a host warns in advance if it hears no announcements and has no seeds', () => {
  const state = stateOf(hostOf(mesh, 1));
  runFor(mesh, 25 * 60_000);
  expect(discoveryWarning(state)).toBeNull();
  state.membership.discovery.heardAny = false;
  expect(discoveryWarning(state)).toMatch(/--seed NAME/);
  cutPower(hostOf(mesh, 2));
});
