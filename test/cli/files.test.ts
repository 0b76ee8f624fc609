/**
 * Configs and secrets on two real agents: tasks have their content wherever they run, and nobody else does.
 */
import { spawnSync } from 'node:child_process';
import { chmodSync, createReadStream, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { MAX_BYTES_BY_FILE_KIND } from '../../protocol/base/formats/files.ts';
import { createHost, endAll, type Host, on, startAgent, twoHosts, until } from './hosts.ts';
import { type Ran, shoal } from './run.ts';

let first: Host;
let second: Host;

beforeAll(async () => {
  [first, second] = await twoHosts();
});

afterAll(async () => {
  const { hosts } = JSON.parse((await on(first, 'top', '--json')).out).data;
  await endAll();
  // The tasks were killed without their agents.
  for (const { hostId } of hosts) rmSync(`/dev/shm/shoal-${hostId}`, { recursive: true, force: true });
});

const set = (host: Host, kind: string, name: string, text: string): Promise<Ran> =>
  shoal([kind, 'set', name, '-'], { socket: host.socket, stdin: Readable.from([Buffer.from(text)]) });

/** Deploys one task on each host that runs a script. The built-in engine names files by variables. */
const deploy = (stack: string, script: string, service: object, more: object = {}): Promise<Ran> => {
  const file = join(first.dir, `${stack}.yml`);
  const web = { image: 'x', deploy: { mode: 'global' }, ...service };
  const command = ['sh', '-c', `${script.replaceAll('$', '$$$$')}; exec sleep 1000`];
  writeFileSync(file, JSON.stringify({ services: { web: { ...web, command } }, ...more }));
  return on(first, 'deploy', '-f', file, stack);
};

const printed = (service: string, text: string): Promise<void> =>
  until(`both tasks of ${service} print ${text}`, async () => {
    const { out } = await on(second, 'logs', service);
    return out.split(text).length === 3;
  });

it('tasks on all hosts read what a command has set, get its new content, and go back with a rollback', async () => {
  await set(first, 'config', 'greeting', 'good morning');
  await set(first, 'secret', 'password', 'opensesame');
  const declared = {
    configs: { greeting: { external: true } },
    secrets: { password: { external: true } },
  };
  const secret = '"$MOUNT_RUN_SECRETS_PASSWORD"';
  const script = `echo "$(cat "$MOUNT_GREETING") $(cat ${secret})."; stat -c 'mode %a of %u %g' ${secret}`;
  const place = { source: 'password', uid: '5', gid: '6', mode: 0o400 };
  const uses = { configs: ['greeting'], secrets: [place] };
  expect(await deploy('read', script, uses, declared)).toMatchObject({ code: 0 });
  await printed('read_web', 'good morning opensesame.');
  // Only root can give files away.
  await printed('read_web', process.getuid?.() === 0 ? 'mode 400 of 5 6' : 'mode 400 of');
  const changed = await set(second, 'secret', 'password', 'opensesame2');
  expect(changed.out).toMatch(/read_web +updated +secret password\n(.*\n)*all 2 tasks are running/);
  await printed('read_web', 'good morning opensesame2.');
  expect((await on(first, 'history', 'read_web')).out).toContain('secret password');
  expect(await on(first, 'rollback', 'read_web')).toMatchObject({ code: 0 });
  expect((await on(first, 'secret', 'rm', 'password')).err).toContain('read_web uses secret password');
});

it('a file and a folder beside the compose file travel with the service, with their permissions', async () => {
  const folder = join(first.dir, 'conf.d');
  mkdirSync(join(folder, 'sites'), { recursive: true });
  writeFileSync(join(folder, 'sites', 'shop.conf'), 'shop', { mode: 0o600 });
  writeFileSync(join(first.dir, 'start.sh'), '#!/bin/sh\necho "started with $1"\n');
  chmodSync(join(first.dir, 'start.sh'), 0o755);
  const script = '"$MOUNT_START_SH" "$(cat "$MOUNT_ETC_CONF_D/sites/shop.conf")"';
  const volumes = ['./conf.d:/etc/conf.d:ro', './start.sh:/start.sh:ro'];
  expect(await deploy('beside', script, { volumes })).toMatchObject({ code: 0 });
  await printed('beside_web', 'started with shop');
  expect((await on(first, 'secret', 'ls')).out).toContain('beside_conf.d');
});

it('content without an end is refused, from a file and from standard input', async () => {
  const refusal = { code: 1, err: expect.stringContaining(`the limit is ${MAX_BYTES_BY_FILE_KIND.secret}`) };
  expect(await on(first, 'secret', 'set', 'endless', '/dev/zero')).toMatchObject(refusal);
  const stdin = createReadStream('/dev/zero');
  expect(await shoal(['secret', 'set', 'endless'], { socket: first.socket, stdin })).toMatchObject(refusal);
});

it('content at the limit reaches all hosts, and above it nothing is stored', async () => {
  for (const kind of ['config', 'secret'] as const) {
    const text = 'x'.repeat(MAX_BYTES_BY_FILE_KIND[kind]);
    const refused = await set(first, kind, 'big', `${text}x`);
    expect(refused).toMatchObject({ code: 1, err: expect.stringContaining(`the limit is ${text.length}`) });
    expect((await on(first, kind, 'ls')).out).not.toContain('big');
    expect(await set(first, kind, 'big', text)).toMatchObject({ code: 0 });
  }
  const external = { big: { external: true } };
  const script = 'echo $(wc -c < "$MOUNT_BIG") and $(wc -c < "$MOUNT_RUN_SECRETS_BIG") bytes';
  const uses = { configs: ['big'], secrets: ['big'] };
  expect(await deploy('big', script, uses, { configs: external, secrets: external })).toMatchObject({
    code: 0,
  });
  await printed('big_web', `${MAX_BYTES_BY_FILE_KIND.config} and ${MAX_BYTES_BY_FILE_KIND.secret} bytes`);
});

it('a secret is in the open in no file on a disk, no answer and no backup without keys', async () => {
  const text = 'never-shown-5f2a';
  await set(first, 'secret', 'hidden', text);
  const declared = { secrets: { hidden: { external: true } } };
  expect(await deploy('hide', 'true', { secrets: ['hidden'] }, declared)).toMatchObject({ code: 0 });
  const commands = ['secret ls --json', 'inspect hide_web --json', 'events --json', 'ps --json', 'backup -'];
  for (const command of commands) {
    const { code, out } = await on(second, ...command.split(' '));
    expect({ command, code, isShown: out.includes(text) }).toEqual({ command, code: 0, isShown: false });
  }
  for (const { dir } of [first, second])
    expect(spawnSync('grep', ['-rlF', text, dir], { encoding: 'utf8' }).stdout).toBe('');
  expect(spawnSync('ps', ['axeww', '-o', 'args'], { encoding: 'utf8' }).stdout).not.toContain(text);
});

it('a backup with keys brings secrets back to a new mesh, one without keys says what to set', async () => {
  const files = [join(first.dir, 'plain.json'), join(first.dir, 'keys.json')] as const;
  expect((await on(first, 'backup', files[0])).err).toContain('in the backup, add --keys');
  await on(first, 'backup', '--keys', files[1]);
  expect(readFileSync(files[1], 'utf8')).toContain(Buffer.from('opensesame2').toString('base64'));
  const other = await createHost('other');
  await startAgent(other);
  await on(other, 'init');
  const plain = await on(other, 'restore', files[0]);
  expect(plain.out).toMatch(
    /secret +password +skipped +the backup was made without --keys: run `shoal secret/,
  );
  expect((await on(other, 'ps', 'read_web')).out).toContain('secret password is missing');
  expect((await on(other, 'restore', files[1])).out).toMatch(/secret +password +created/);
  await until('the task has its secret', async () =>
    (await on(other, 'logs', 'read_web')).out.includes('good morning opensesame2.'),
  );
  expect(await on(other, 'leave', '--force')).toMatchObject({ code: 0 });
});
