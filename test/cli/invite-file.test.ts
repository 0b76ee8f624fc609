/**
 * The file of `--invite-file`: how it is read, when it is tried (rule T15), and how the installer passes it
 * on.
 */
import { spawnSync } from 'node:child_process';
import { chmodSync, chownSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate as turn } from 'node:timers/promises';
import * as fc from 'fast-check';
import { afterAll, expect, it } from 'vitest';
import { ApiError } from '../../agent/base/api-error.ts';
import { createFounderIdentity, makeInvite } from '../../agent/base/keys/membership-files.ts';
import { createNodeCrypto } from '../../agent/base/keys/node-crypto.ts';
import { readInviteFile } from '../../agent/features/joining/invite-file.ts';
import { AutoJoiner } from '../../agent/features/joining/unattended.ts';
import { INSTALLER_FUNCTIONS } from './installer.ts';

const dir = mkdtempSync(join(tmpdir(), 'shoal-invite-file-'));
const file = join(dir, 'invite');
afterAll(() => rmSync(dir, { recursive: true }));

function newInvite(): string {
  const maker = createFounderIdentity(0);
  const crypto = createNodeCrypto(maker.signing.seed);
  return makeInvite(maker, crypto, { role: 'worker', lifetimeMs: 1, addresses: ['127.0.0.1:1'], wall: 0 })
    .text;
}

function idIn(content: string | Buffer): string {
  writeFileSync(file, content);
  return readInviteFile(file).id;
}

it('reads an invite as Windows saves it, and says what is wrong with other files', () => {
  const invite = newInvite();
  const marked = `\ufeff${invite}\r\n`;
  for (const form of [marked, Buffer.from(marked, 'utf16le')]) expect(idIn(form)).toBe(idIn(invite));
  expect(() => idIn(invite.slice(0, -5))).toThrow('cut short');
  expect(() => idIn(Buffer.from(`ä${invite}`, 'latin1'))).toThrow('not UTF-8');
  expect(() => idIn('')).toThrow('not an invite');
  expect(() => readInviteFile(dir)).toThrow('regular file');
});

it.runIf(process.getuid?.() === 0)('refuses a file that any user could have written', () => {
  const folder = mkdtempSync(join(dir, 'open-'));
  const path = join(folder, 'invite');
  const read = (folderMode: number, mode: number, owner: number) => () => {
    chmodSync(folder, folderMode);
    chmodSync(path, mode);
    chownSync(path, owner, owner);
    return readInviteFile(path);
  };
  writeFileSync(path, newInvite());
  expect(read(0o755, 0o664, 1_000)).not.toThrow();
  expect(read(0o1777, 0o644, 0)).not.toThrow();
  expect(read(0o1777, 0o600, 1_000)).toThrow('chown root');
  expect(read(0o755, 0o666, 0)).toThrow('chmod 600');
});

it('tries an invite after each restart, until the host has joined with it, was refused or has left', async () => {
  const step = fc.tuple(
    fc.constantFrom(newInvite(), newInvite(), newInvite()),
    fc.constantFrom('unreachable', 'refused', 'joined', 'left'),
  );
  const law = fc.property(fc.array(step), async (steps) => {
    const dataDir = mkdtempSync(join(dir, 'data-'));
    const ended = new Set<string>();
    for (const [invite, outcome] of steps) {
      writeFileSync(file, invite);
      const tried: string[] = [];
      const attempt = async (text: string) => {
        tried.push(text);
        if (outcome === 'joined') return {};
        throw new ApiError('UNREACHABLE', outcome, outcome === 'refused' ? 'invite-refused' : undefined);
      };
      const agent = new AutoJoiner(file, dataDir, () => undefined);
      const stop = agent.start({ isFree: () => true, join: attempt });
      stop();
      await turn();
      if (outcome === 'left') agent.stayOut(undefined);
      expect(tried).toEqual(ended.has(invite) ? [] : [invite]);
      if (outcome !== 'unreachable') ended.add(invite);
    }
  });
  await fc.assert(law, { seed: 1, numRuns: 20 });
});

/** Runs only the installer's steps that write the settings. */
function install(args: string[], variable = '') {
  const script = `${INSTALLER_FUNCTIONS}
SETTINGS=$PWD/settings
id() { echo 0; }
install() { write_settings; write_invite_setting; load_settings; echo "$SHOAL_INVITE_FILE restart=$new_invite_file"; }
flush() { :; }
touch package
main package "$@"`;
  const env = { PATH: '/usr/bin:/bin', SHOAL_INVITE_FILE: variable };
  return spawnSync('sh', ['-c', script, 'sh', ...args], { cwd: dir, env, encoding: 'utf8' });
}

it('is kept by the installer as an absolute path, which restarts the agent only when it changes', () => {
  expect(install(['--invite-file', 'my invite']).stdout).toBe(`${dir}/my invite restart=1\n`);
  expect(install([], file).stdout).toBe(`${file} restart=1\n`);
  expect(install(['--invite-file', file]).stdout).toBe(`${file} restart=\n`);
  expect(install(['--', '--seed', 'mesh.test']).stdout).toBe(`${file} restart=\n`);
  expect(readFileSync(join(dir, 'settings'), 'utf8')).not.toContain('my invite');
  expect(install(['--init'], file).stderr).toContain('give only one of');
  expect(install(['--site', 'home'], file).stderr).toContain('-- --label shoal.site=home');
  expect(install([], newInvite()).stderr).toContain('takes a path');
  expect(install([], 'a"b').stderr).toContain('choose another path');
});
