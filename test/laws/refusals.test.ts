/** The faults that `npm run fuzz` has found, each as a small input. */
import { hash } from 'node:crypto';
import { expect, test } from 'vitest';
import { parseStateRestore } from '../../agent/data/mesh-backup/request.ts';
import type { StateBackup } from '../../protocol/base/contract/backup.ts';
import { toBackupDocument } from '../../protocol/base/formats/backup-file.ts';
import { nanosToMs } from '../../protocol/base/time.ts';
import { encode } from '../../protocol/base/wire/codec.ts';
import { decodeMessage } from '../../protocol/gossip/validate.ts';
import { checkSpec } from '../../protocol/model/services/check.ts';
import { namesMaskedFromDocker } from '../../protocol/network/dns/reserved-names.ts';
import { decodeChain, encodeChain } from '../../protocol/rows/trust/certificate.ts';
import { decodeAndVerifyInvite, formatInvite } from '../../protocol/rows/trust/invite.ts';
import { chainOf, createCrypto, MESH } from '../../sim/machine/crypto.ts';
import { stateOf } from '../../sim/mesh/mesh.ts';
import { openHost } from '../fuzz/host.ts';
import { restore } from '../fuzz/routes.ts';
import { play } from '../fuzz/run.ts';
import { surface as greetings } from '../fuzz/surfaces/greetings.ts';
import { mistakes, withKeys } from '../unit/compose/load-text.ts';

const NO_TEXT = { toString: 1 };

const backupWith = (lists: object) =>
  toBackupDocument(
    { mesh: 'm', host: 'h1', at: '', shoal: '', services: [], hosts: [], ...lists } as unknown as StateBackup,
    (text) => hash('sha256', text),
  );
const withSpec = (spec: object) => backupWith({ services: [{ name: 'web', spec, stamp: 1 }] });

test('a line break in a key or value does not split the line of a refusal', () => {
  expect(mistakes(withKeys('"a\\nb": 1'))).toEqual([expect.stringContaining('a\\nb: unknown key')]);
  const TaskTemplate = { ContainerSpec: { Image: 'web' } };
  expect(checkSpec({ Name: 'a\nb', TaskTemplate })).toEqual({ why: expect.stringContaining('a\\nb') });
  const hosts = [{ id: 'a', name: 'a', availability: null, labels: { 'a\nb': 1 }, stamp: 1 }];
  expect(() => parseStateRestore(backupWith({ hosts }))).toThrow('labels.a\\nb');
  const crypto = createCrypto('h1');
  const chain = [{ ...decodeChain(chainOf('h1', 'operator', 1e12))[1]!, serial: 'a\nb' }];
  const invite = formatInvite({ mesh: MESH, chain, seed: new Uint8Array(32), addresses: [] }, crypto.hash);
  expect(decodeAndVerifyInvite(invite, crypto, 1e12)).toEqual({
    ok: false,
    why: expect.stringContaining('a\\nb'),
  });
});

test('a message whose version or type is an object is ignored', () => {
  const limits = { maxMessageBytes: 100, maxBodyBytes: 100 };
  expect(decodeMessage(encode([NO_TEXT]), limits)).toEqual({ ignored: 'wire version unknown' });
  expect(decodeMessage(encode([1, NO_TEXT]), limits)).toEqual({ ignored: 'message type unknown' });
});

test('a backup is refused if the name of a service is no text', () => {
  expect(() => parseStateRestore(withSpec({ Name: NO_TEXT }))).toThrow(
    'services.0.spec: expected a specification with a Name',
  );
});

test('a restore names the service whose constraints are no list', async () => {
  const TaskTemplate = { ContainerSpec: { Image: 'web' }, Placement: { Constraints: 'node.hostname==h1' } };
  expect(await restore(openHost(), withSpec({ Name: 'web', TaskTemplate }))).toMatchObject([
    { name: 'web', error: expect.stringContaining('Constraints') },
  ]);
});

test.each([
  { Mounts: false },
  { Mounts: [null] },
  { Mounts: [{ Type: 'volume', Source: NO_TEXT, Target: '/a' }] },
])('the mounts %j make no step of a restore fail', async (mounts) => {
  const TaskTemplate = { ContainerSpec: { Image: 'web', ...mounts } };
  expect(await restore(openHost(), withSpec({ Name: 'web', TaskTemplate }))).toMatchObject([
    { name: 'web', error: null },
  ]);
});

test("a line break in a peer's certificate or refusal does not split the error of a handshake", async () => {
  const chain = decodeChain(chainOf('h9', 'worker', 1e12)).map((link) => ({
    ...link,
    mesh: `\n${MESH.slice(1)}`,
  }));
  const notes = [{ chain: encodeChain(chain) }, { refused: 'a\nb' }];
  expect(await play(greetings, notes.map(encode))).toEqual({ given: 2, taken: 0, fault: null });
});

test('a stored host name that is no text keeps no container from starting', () => {
  const state = stateOf(openHost());
  for (const { spec } of state.services.values())
    Object.assign(spec.TaskTemplate.ContainerSpec, { Hostname: {} });
  expect(namesMaskedFromDocker(state, { stack: 'shop' })).toContain('db');
});

test('a stored duration that is no number counts as 0', () => {
  expect([2e9, { toString: 1, valueOf: 1 }, 'soon'].map(nanosToMs)).toEqual([2_000, 0, 0]);
});
