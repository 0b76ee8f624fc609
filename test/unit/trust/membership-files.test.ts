import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import { hasIdentity, identityPath, loadIdentity, saveIdentity } from '../../../agent/base/keys/keys.ts';
import { initMesh, joinMesh, makeInvite } from '../../../agent/base/keys/membership-files.ts';
import { createNodeCrypto } from '../../../agent/base/keys/node-crypto.ts';
import { type HostRole, verifyChain } from '../../../protocol/rows/trust/certificate.ts';
import { decodeAndVerifyInvite } from '../../../protocol/rows/trust/invite.ts';
import { crypto, HOUR_MS, WALL } from './chains.ts';

const folders: string[] = [];
const folder = (): string => {
  const path = mkdtempSync(join(tmpdir(), 'shoal-trust-'));
  folders.push(path);
  return path;
};
afterEach(() => {
  for (const path of folders.splice(0)) rmSync(path, { recursive: true, force: true });
});

function meshWithInvite(role: HostRole = 'operator') {
  const dataDir = folder();
  const identity = initMesh(dataDir, WALL);
  const node = createNodeCrypto(identity.signing.seed);
  const options = { role, lifetimeMs: HOUR_MS, uses: 3, addresses: ['10.0.0.1:7946'], wall: WALL };
  return { dataDir, identity, node, ...makeInvite(identity, node, options) };
}

test('`init` makes an operator host whose files only root can read, and stores no root key', () => {
  const { dataDir, identity } = meshWithInvite();
  expect(verifyChain(identity.chain, identity.mesh, crypto, WALL)).toMatchObject({
    ok: true,
    role: 'operator',
  });
  for (const file of readdirSync(dataDir)) expect(statSync(join(dataDir, file)).mode & 0o777).toBe(0o600);
  expect(readdirSync(dataDir)).toEqual(['identity.json']);
  expect(loadIdentity(dataDir)).toEqual(identity);
});

test('a host can join offline, and every member can verify it', () => {
  const { identity, text } = meshWithInvite('worker');
  const joiner = folder();
  const { identity: joined, addresses } = joinMesh(joiner, text, WALL + HOUR_MS / 2);
  expect(addresses).toEqual(['10.0.0.1:7946']);
  const verdict = verifyChain(joined.chain, identity.mesh, crypto, WALL + 999 * HOUR_MS);
  expect(verdict).toMatchObject({ ok: true, host: joined.host, role: 'worker' });
  // `joinMesh` stores nothing: the agent saves the identity once a host has let it in.
  expect(hasIdentity(joiner)).toBe(false);
  saveIdentity(joiner, joined);
  expect(loadIdentity(joiner)).toEqual(joined);
});

test('a host that made its mesh by a clock that was ahead invites others once it is corrected (rule R20)', () => {
  const { identity, node } = meshWithInvite();
  const wall = WALL - 2 * HOUR_MS;
  const { text } = makeInvite(identity, node, {
    role: 'worker',
    lifetimeMs: HOUR_MS,
    addresses: ['10.0.0.1:7946'],
    wall,
  });
  const { chain } = joinMesh(folder(), text, wall).identity;
  expect(verifyChain(chain, identity.mesh, crypto, wall)).toMatchObject({ ok: true });
  expect(() => joinMesh(folder(), text, WALL)).toThrow(/expired/);
});

test('a second `init`, a second `join` and invites of workers are refused in one line', () => {
  const { dataDir, text } = meshWithInvite('worker');
  const joiner = folder();
  const { identity } = joinMesh(joiner, text, WALL);
  saveIdentity(joiner, identity);
  expect(() => initMesh(dataDir, WALL)).toThrow(/already belongs to mesh/);
  expect(() => joinMesh(joiner, text, WALL)).toThrow(/already belongs to mesh/);
  const options = { role: 'worker' as const, lifetimeMs: HOUR_MS, addresses: ['a:1'], wall: WALL };
  expect(() => makeInvite(identity, createNodeCrypto(identity.signing.seed), options)).toThrow(
    /joined as a worker/,
  );
});

test('a chain of too many invites is refused in one line', () => {
  let { identity, text } = meshWithInvite();
  const deepest = (): void => {
    for (let i = 0; i < 20; i++) {
      identity = joinMesh(folder(), text, WALL).identity;
      const options = { role: 'operator' as const, lifetimeMs: HOUR_MS, addresses: ['a:1'], wall: WALL };
      text = makeInvite(identity, createNodeCrypto(identity.signing.seed), options).text;
    }
  };
  expect(deepest).toThrow(/the chain of invites/);
  expect(identity.chain.length).toBe(15);
});

test('a wrong invite is refused with the reason: expired, cut short, mistyped or of another version', () => {
  const { text } = meshWithInvite();
  const read = (pasted: string, wall = WALL): string => {
    const parsed = decodeAndVerifyInvite(pasted, crypto, wall);
    return parsed.ok ? 'ok' : parsed.why;
  };
  expect(read(`  ${text.slice(0, 80)}\n${text.slice(80)} \n`)).toBe('ok');
  expect(read('hello')).toMatch(/not an invite/);
  expect(read(text.replace('shoal1', 'shoal2'))).toMatch(/version 2/);
  expect(read(text, WALL + 4 * HOUR_MS)).toMatch(/expired 3 hours ago/);
  expect(read(text, WALL - HOUR_MS)).toMatch(/clock/);
  for (const length of [7, 8, 20, text.length - 1]) expect(read(text.slice(0, length))).toMatch(/cut short/);
  for (let at = 7; at < text.length - 1; at += 13) {
    const other = text[at] === 'A' ? 'B' : 'A';
    expect(read(text.slice(0, at) + other + text.slice(at + 1))).toMatch(/cut short|mistyped/);
  }
});

test('a damaged identity file is reported in one line', () => {
  const { dataDir } = meshWithInvite();
  const path = identityPath(dataDir);
  const whole = readFileSync(path, 'utf8');
  const complaint = (text: string): string => {
    writeFileSync(path, text);
    try {
      loadIdentity(dataDir);
      return 'loaded';
    } catch (error) {
      return error instanceof Error ? error.message : '';
    }
  };
  for (const text of [
    whole.slice(0, 50),
    '{}',
    '[]',
    '7',
    whole.replace(/"signing": ".{5}/, '"signing": "AAAAA'),
  ]) {
    expect(complaint(text)).toMatch(/^cannot use .*identity\.json: .*join again$/);
  }
  expect(() => loadIdentity(folder())).toThrow(/does not belong to a mesh/);
});
