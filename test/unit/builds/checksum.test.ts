/**
 * What counts as a change of a build's sources. `long/images/build.test.ts` compares `.dockerignore` with the
 * real Docker.
 */
import { execSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { checksumOf, UNKNOWN_CHECKSUM } from '../../../cli/actions/build/checksum.ts';
import { loadCompose } from '../../../cli/compose/load.ts';
import { mistakes } from '../compose/load-text.ts';

const PROJECT = `umask 022; mkdir -p app/logs shared
echo 'services: {web: {build: {context: app, additional_contexts: [more=shared]}}}' >compose.yaml
cd app; touch Dockerfile code; ln -s code link; mkfifo pipe; git init -q
printf 'Dockerfile\\nlogs\\n!logs/kept\\n' >.dockerignore`;
const COMMIT = 'git -c user.name=test -c user.email=test@example.org commit -q --allow-empty -m new';

function checksumAfter(script: string): Promise<string> {
  const cwd = mkdtempSync(join(tmpdir(), 'shoal-checksum-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const env = { PATH: process.env['PATH'], DOCKER_BUILDKIT: '1' };
  execSync(`${PROJECT}\n${script}`, { cwd, env });
  return checksumOf({ env } as never, loadCompose({ cwd, env, stack: 'shop' }).builds[0]!);
}

it.each([
  ['touch -d 2001-01-01 code', false],
  ['chmod g+w code', false],
  ['touch logs/today .git/FETCH_HEAD', false],
  ['touch logs/kept', true],
  ['mkdir LOGS', true],
  ['echo 1 >Dockerfile', true],
  ['chmod +x code', true],
  ['mv code other', true],
  ['ln -sf other link', true],
  ['touch ../shared/new', true],
  [COMMIT, true],
])('after `%s`, the sources have changed: %s', async (script, isChanged) => {
  const sums = [await checksumAfter(''), await checksumAfter(script)];
  expect(sums).not.toContain(UNKNOWN_CHECKSUM);
  expect(sums[0] !== sums[1]).toBe(isChanged);
});

it("follows the Dockerfile's own list of ignored files", async () => {
  const own = 'echo code >Dockerfile.dockerignore';
  expect(await checksumAfter(`${own}; echo 1 >code`)).toBe(await checksumAfter(own));
});

it('counts the commit if a build gets only the head of .git', async () => {
  const rules = "printf '.git\\n!.git/HEAD\\n!.git/refs' >.dockerignore";
  expect(await checksumAfter(`${rules}; ${COMMIT}`)).not.toBe(await checksumAfter(rules));
});

it.each([
  ['context: "https://127.0.0.1/app.git#main"', false],
  [`context: "https://127.0.0.1/app.git#${'a'.repeat(40)}:web"`, true],
  ['context: app, additional_contexts: ["a=https://127.0.0.1/a.tar"]', false],
  ['context: app, additional_contexts: ["a=docker-image://alpine"]', true],
])('with %s, the sources are known: %s', async (keys, isKnown) => {
  const sum = await checksumAfter(`echo 'services: {web: {build: {${keys}}}}' >../compose.yaml`);
  expect(sum !== UNKNOWN_CHECKSUM).toBe(isKnown);
});

it.each(['truncate -s 3G data', 'echo [ >.dockerignore'])('has no checksum after `%s`', async (script) => {
  expect(await checksumAfter(script)).toBe(UNKNOWN_CHECKSUM);
});

it.each([
  'additional_contexts: [a=service:web]',
  'additional_contexts: [a=service:none]',
  'secrets: [none]',
  'ssh: [a=~other/key]',
])('refuses %s at its key', (key) => {
  const place = `services.web.build.${key.split(':')[0]}`;
  expect(mistakes(`services: {web: {build: {${key}}}}`)).toEqual([expect.stringContaining(place)]);
});
