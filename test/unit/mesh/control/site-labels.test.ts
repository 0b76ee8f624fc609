/**
 * The label of a site is checked as `--site` is, and the advice for a host behind NAT leads to a working
 * mesh.
 */

import { expect, it } from 'vitest';
import { addressesForInvite } from '../../../../agent/features/joining/invited.ts';
import { parseAddressRange } from '../../../../protocol/base/addresses/range.ts';
import { HOST_SITE_LABEL } from '../../../../protocol/base/formats/labels.ts';
import type { Command } from '../../../../protocol/base/input.ts';
import { hasSites } from '../../../../protocol/membership/verdict/sites.ts';
import { listProblems } from '../../../../protocol/views/problems/index.ts';
import { encryptionInfo } from '../../../../protocol/views/queries/encryption.ts';
import {
  command,
  createMesh,
  type Mesh,
  type MeshOptions,
  runFor,
  runUntilTrue,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { fixesText } from '../advice.ts';
import { hostOf } from '../scenario.ts';

const OFF: Command = { command: 'putObject', type: 'encryption', name: 'overlay', value: { isOn: false } };

function meshOf(hosts: number, options: Partial<MeshOptions>): Mesh {
  const mesh = createMesh({ hosts, range: parseAddressRange('10.208.0.0/16')!, ...options });
  runFor(mesh, 2_000);
  // Without a setting, the mesh would turn encryption on by itself.
  give(mesh, OFF);
  runFor(mesh, 3_000);
  return mesh;
}

const first = (mesh: Mesh) => stateOf(hostOf(mesh, 1));
const advice = (mesh: Mesh) =>
  listProblems(first(mesh)).flatMap((one) => (one.kind === 'behind-nat' ? fixesText(one) : []));

/** Gives a command on h1, and returns its refusal or its notes. */
function give(mesh: Mesh, what: Command): string {
  const answer = command(mesh, hostOf(mesh, 1), what);
  runUntilTrue(mesh, 5_000, () => answer.result !== null);
  const result = answer.result!;
  return result.ok ? `ok: ${Object(result.data).notes}` : `refused: ${result.failure.message}`;
}

const label = (mesh: Mesh, host: string, site: string): string =>
  give(mesh, { command: 'setHostLabels', host, set: { [HOST_SITE_LABEL]: site }, remove: [] });

it('labels two hosts at home one after the other, and turns encryption on for good', () => {
  const mesh = meshOf(3, { home: ['h2', 'h3'], labels: () => ({}) });
  expect(label(mesh, 'h2', 'home')).toMatch(/^ok: .*same change for h3.*encryption is now on/);
  expect(advice(mesh)).toEqual([expect.stringContaining('`shoal host label h3 shoal.site=home`')]);
  expect(label(mesh, 'h3', 'office')).toMatch(/^refused: .*only one site can be behind NAT/);
  expect(label(mesh, 'h3', 'home')).toBe('ok: ');
  expect(advice(mesh)).toEqual([]);
  runUntilTrue(mesh, 30_000, () => encryptionInfo(first(mesh)).traffic === 'encrypted');
  expect(give(mesh, OFF)).toMatch(/^refused: .*needs encryption.*h2, h3/);
  expect(label(mesh, 'h1', 'home')).toMatch(/^ok: .*only if no NAT is between them/);
});

it.each([
  ['My Home', {}, 'lowercase letters'],
  ['home', { tooOld: ['h2'] }, 'shoal host upgrade h2'],
  ['home', {}, 'install wireguard-tools'],
])('refuses the site %s in %j: %s', (site, options, why) => {
  const mesh = meshOf(2, options);
  expect(label(mesh, 'h2', site)).toMatch(new RegExp(`^refused: .*${why}`));
  expect(hasSites(first(mesh))).toBe(false);
});

it('advises a host that nobody can call back to drop the address of its router too', () => {
  const labels = (index: number): Record<string, string> =>
    index === 2 ? { 'shoal.public-address': '198.51.100.1' } : {};
  const mesh = meshOf(2, { home: ['h2'], labels });
  hostOf(mesh, 2).agent?.loop.post({ kind: 'reach', facts: { noCallBack: true } });
  runFor(mesh, 2_000);
  expect(advice(mesh)).toEqual([
    expect.stringMatching(/--site.*`shoal host label h2 shoal.site=home --rm shoal.public-address`/),
  ]);
});

it('lists public addresses in invites, and no private one of another site', () => {
  const mesh = meshOf(3, { home: ['h2', 'h3'] });
  const invited = (index: number) =>
    addressesForInvite(stateOf(hostOf(mesh, index)), [hostOf(mesh, index).address]);
  expect(invited(1)).toEqual(['203.0.113.1:7946']);
  expect(invited(2)).toEqual(['10.0.0.2:7946', '10.0.0.3:7946', '203.0.113.1:7946']);
});

it('refuses no label for the site that a worker has given itself', () => {
  const labels = (index: number): Record<string, string> =>
    index === 3 ? { [HOST_SITE_LABEL]: 'mine' } : {};
  const mesh = meshOf(3, { home: ['h2', 'h3'], workers: ['h3'], labels });
  expect(label(mesh, 'h2', 'home')).toMatch(/^ok/);
});
