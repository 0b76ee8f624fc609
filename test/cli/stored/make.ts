/**
 * Makes the test data of a release again: what a host keeps on its disk, a backup, an invite, and the answers
 * of that release. Check its commit out, run `npm ci` there, and give its folder:
 * `node test/cli/stored/make.ts 0.2 FOLDER`. From 0.2 on it also needs the commands docker and openssl.
 * `test/long/upgrade/make-repository.ts` makes the restic repository.
 */
import { type ChildProcess, execFile, execFileSync, spawnSync } from 'node:child_process';
import { appendFileSync, cpSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { createClient } from '../../../cli/connection/client/client.ts';
import type { VolumeInfo } from '../../../protocol/base/contract/api.ts';
import { encode } from '../../../protocol/base/wire/codec.ts';
import { startCloudflare, TOKENS } from '../../hosts/public/cloudflare.ts';
import { aboutLossOf, startReceiver } from '../../receivers.ts';
import { madeUpKey } from '../../unit/made-up-key.ts';
import { createHost, endAgent, endAll, type Host, startAgent, until, volumeFolder } from '../hosts.ts';
import { usersFlags } from '../user-socket.ts';
import {
  AGED_FILE,
  LEDGER,
  RECEIVER_PORT,
  RELEASES,
  repositoryAt,
  SEEDED_FILE,
  ZONE_API_PORT,
} from './releases.ts';

const release = RELEASES.find(({ name }) => name === process.argv[2]);
if (!release) throw new Error(`name a release: ${RELEASES.map(({ name }) => name).join(' or ')}`);
const isAtLeast = (name: string): boolean =>
  RELEASES.indexOf(release) >= RELEASES.findIndex((other) => other.name === name);
const target = join(import.meta.dirname, release.name);
const launcher = join(resolve(process.argv[3] ?? ''), 'cli', 'shoal');
/** Containers get these variables of the agent, and the store keeps them. */
const PLAIN = { PATH: '/usr/local/bin:/usr/bin:/bin', HOME: '/' };
const SERVICES = ['web', 'everywhere', 'changed', 'job'];

const shoal = (host: Host, ...args: string[]): string =>
  execFileSync(launcher, ['--socket', host.socket, ...args], { encoding: 'utf8' });

/** The store then holds no address or port that anything else may have. */
const start = (host: Host, number: number): Promise<ChildProcess> => {
  const users = isAtLeast('0.4.0') ? usersFlags(host.dir) : [];
  return startAgent(
    host,
    ['--listen', `${release.subnet}.${number}:7946`, '--socket', host.socket, ...users],
    PLAIN,
  );
};

const saveDisk = (host: Host, file: string): unknown =>
  execFileSync('tar', ['-czf', join(target, file), '-C', host.dir, 'data']);

/** Stores the kinds of data that 0.2 added, and returns the commands that show them. */
function storeNewerKinds(ant: Host, bee: Host): string[] {
  const file = (name: string, text: string): string => {
    writeFileSync(join(ant.dir, name), `${text}\n`);
    return join(ant.dir, name);
  };
  mkdirSync(join(ant.dir, 'conf.d'));
  file('conf.d/site.conf', 'from-a-folder');
  file('token.txt', 'from-a-file');
  shoal(ant, 'secret', 'set', 'password', file('password', 'first-password'));
  shoal(ant, 'config', 'set', 'greeting', file('greeting', 'good-morning'));
  shoal(bee, 'config', 'set', 'unused', file('unused', 'kept'));
  const login = ['--socket', ant.socket, 'login', 'registry.example.org', '-u', 'user', '--password-stdin'];
  execFileSync(launcher, login, { input: 'registry-password' });
  const network = 'network create --driver overlay --attachable --label team=blue shared'.split(' ');
  execFileSync('docker', ['--host', `unix://${ant.socket}`, ...network]);
  cpSync(join(import.meta.dirname, 'compose-0.2.yml'), join(ant.dir, 'compose.yml'));
  shoal(ant, 'deploy', '-f', join(ant.dir, 'compose.yml'), 'blog');
  writeFileSync(join(volumeFolder(ant, 'blog_data'), 'rows'), 'three rows');
  shoal(bee, 'secret', 'set', 'password', file('password', 'second-password'));

  const [cert, key] = [join(ant.dir, 'cert.pem'), join(ant.dir, 'key.pem')];
  const how = 'req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /O=Test -days 7000';
  const where = ['-addext', 'subjectAltName=DNS:blog.test', '-out', cert, '-keyout', key];
  execFileSync('openssl', [...how.split(' '), ...where], { stdio: 'pipe' });
  shoal(ant, 'domains', 'set', '--email', 'admin@blog.test');
  shoal(ant, 'domains', 'cert', 'blog.test', cert, key);
  shoal(ant, 'expose', '-d', 'blog_site', 'blog.test:8080', 'http://plain.test/api');
  for (const image of ['site:2', 'site:3']) shoal(ant, 'update', 'blog_site', '--image', image);
  const inspections = ['db', 'site', 'migrate'].map((name) => `inspect blog_${name}`);
  const lists = ['stacks', 'secret ls', 'config ls', 'volume ls', 'domains', 'domains set'];
  return [...inspections, ...lists, 'history blog_db', 'history blog_site', 'history shop_changed'];
}

/** Gives ant a standby of the primary's volume: a first copy, and a change to it. */
async function storeStandby(ant: Host, primary: Host, file: string, stack: string): Promise<void> {
  const deploy = ['--socket', ant.socket, 'deploy', '-f', join(import.meta.dirname, file), stack];
  for (const WHERE of [`== ${primary.name}`, '!= cat'])
    execFileSync(launcher, deploy, { env: { ...process.env, WHERE } });
  const volume = `${stack}_data`;
  const folder = volumeFolder(primary, volume);
  symlinkSync('ledger', join(folder, 'link'));
  for (const text of [LEDGER, 'the last row\n']) {
    appendFileSync(join(folder, 'ledger'), text, { mode: 0o640 });
    const since = Date.now();
    await until('ant has a newer standby', async () => {
      const volumes: VolumeInfo[] = JSON.parse(shoal(ant, 'volume', 'ls', '--json')).data;
      const copy = volumes.find(({ name }) => name === volume)?.standby?.copies[0];
      return copy?.host === 'ant' && Date.parse(copy.takenAt ?? '') > since;
    });
  }
}

/**
 * Stores a user, an access rule with what it protects, and a DNS zone. Returns the commands that show them.
 */
async function storeAccess(ant: Host, apiHost: string): Promise<string[]> {
  const withInput = (input: string, command: string): unknown =>
    execFileSync(launcher, ['--socket', ant.socket, ...command.split(' ')], { input });
  // The console's domain has no certificate, and no test may order one from a real CA.
  shoal(ant, 'domains', 'set', '--authority', `https://${apiHost}:${ZONE_API_PORT}/directory`);
  withInput('tester-password', 'access set testers --allow 192.0.2.0/24 --user qa --password-stdin');
  shoal(ant, 'expose', '-d', 'resting_app', 'blog.test:8080/locked', '--access', 'testers', '--sticky');
  shoal(ant, 'console', 'publish', '-d', 'ops.test', '--access', 'testers');
  const rights = '--role deploy --stack pr-* --domain ci.test --access testers --mount /srv/ci';
  withInput(madeUpKey(1), `user add ci - ${rights}`);
  // This process answers for Cloudflare, so it must not block.
  const cloudflare = await startCloudflare('zone.test', [], apiHost, ZONE_API_PORT);
  const token = join(ant.dir, 'zone-token');
  writeFileSync(token, TOKENS.edit);
  const zone = ['zone.test', '--private', '--api-url', cloudflare.url, '--cloudflare', token];
  const added = promisify(execFile)(launcher, ['--socket', ant.socket, 'domains', 'zone', 'add', ...zone]);
  await added.finally(cloudflare.close);
  return ['user ls', 'access ls', 'domains zone ls'];
}

/**
 * Stores a stopped stack with two deploys, a stack that expires, and a dismissed risk. Returns the commands
 * that show them.
 */
function storeStacks(ant: Host): string[] {
  const file = join(import.meta.dirname, 'compose-0.4.0.yml');
  const deploy = (TAG: string, ...args: string[]): unknown =>
    execFileSync(launcher, ['--socket', ant.socket, 'deploy', '-f', file, ...args], {
      env: { ...PLAIN, TAG },
    });
  deploy('1', 'resting');
  deploy('2', 'resting');
  shoal(ant, 'stop', 'resting');
  deploy('1', '--expires', '3650d', 'pr-7');
  shoal(ant, 'status', '--dismiss', 'no-backup:blog_data');
  return ['inspect resting_app', 'inspect pr-7_app', 'history resting', 'stack config resting'];
}

/** Stores a service of `shoal compose up` that has finished. Returns the commands that show it. */
async function storeFinished(ant: Host): Promise<string[]> {
  shoal(ant, 'compose', '-f', join(import.meta.dirname, 'compose-0.6.0.yml'), 'up', '-d');
  await until('the import has finished', async () => shoal(ant, 'ps', 'batch_import').includes('finished'));
  return ['inspect batch_import'];
}

/**
 * Stores a job with `runs: once`, and a failed version between two good ones. Returns the commands that show
 * them.
 */
function storeSeeded(ant: Host): string[] {
  const args = ['--socket', ant.socket, 'deploy', '-f', SEEDED_FILE, 'seeded'];
  const codes = ['1', '2', '3'].map((TAG) => spawnSync(launcher, args, { env: { ...PLAIN, TAG } }).status);
  if (codes.join() !== '0,1,0') throw new Error(`only the second deploy should fail, but they gave ${codes}`);
  return ['inspect seeded_seed', 'inspect seeded_app', 'history seeded_app'];
}

/**
 * Stores a deploy that has failed halfway: a paused update, with the network whose removal it defers, and a
 * renamed service with its predecessor. Returns the commands that show them.
 */
function storeUnfinished(ant: Host): string[] {
  const args = ['--socket', ant.socket, 'deploy', '--prune', 'shelf', '-f'];
  const deploy = (file: string) => spawnSync(launcher, [...args, join(import.meta.dirname, file)]);
  const codes = ['compose-0.8.0.yml', 'compose-0.8.0-failing.yml'].map((file) => deploy(file).status);
  if (codes.join() !== '0,1') throw new Error(`only the second deploy should fail, but they gave ${codes}`);
  return ['inspect shelf_worker', 'history shelf_web'];
}

/**
 * Stores jobs that follow the defaults of 0.5, as in a mesh that was upgraded since then. Only a restore can
 * say so to the agent, so this sends its request. Returns the commands that show them.
 */
async function storeAged(ant: Host): Promise<string[]> {
  const deploy = (...flags: string[]): string => shoal(ant, 'deploy', ...flags, '-f', AGED_FILE, 'aged');
  deploy();
  const names = ['aged_prepare', 'aged_unpack'];
  const services = names.map((name) => JSON.parse(shoal(ant, 'inspect', '--json', name)).data.object.spec);
  const keptDefaults = Object.fromEntries(names.map((name) => [name, { runs: 'once' as const }]));
  const body = { services, exact: true, keptDefaults };
  await createClient(ant.socket).call('POST /deploy', { body });
  const plan = deploy('--dry-run');
  if (plan.includes('runs again')) throw new Error(`no job should run again, but the plan is:\n${plan}`);
  return names.map((name) => `inspect ${name}`);
}

/**
 * Stores grants, an access rule on a domain, and a header that proxies keep. Returns the commands that show
 * them.
 */
function storeGrants(ant: Host): string[] {
  shoal(ant, 'stack', 'grant', 'pr-7', '--port', '18080', '--secret', 'password');
  shoal(ant, 'access', 'set', 'testers', '--domain', '*.staging.test', '--except', '/health');
  shoal(ant, 'domain', 'set', '--keep-headers', 'api_key');
  return ['stack grants'];
}

/**
 * Stores the mesh's repository, paused as after an incomplete restore. `shoal backups set` and
 * `shoal restore --from` need Docker for restic, so this gives their objects to the agent directly. Returns
 * the commands that show them.
 */
async function storeMeshBackup(ant: Host, to: string): Promise<string[]> {
  const credentials = 'AWS_ACCESS_KEY_ID=tester\nAWS_SECRET_ACCESS_KEY=only-for-tests\n';
  const objects = {
    'backup-hold': [{ addresses: [to], answersAt: null, moments: [['blog_data', Date.now()]] }],
    'backup-password': { to, password: 'backup-password', credentials },
    'mesh-backup': { to, schedule: '0 0 29 2 *', timezone: 'Europe/Berlin', exclude: ['resting_data'] },
  };
  for (const [type, value] of Object.entries(objects)) {
    const content = Buffer.from(encode(value)).toString('base64');
    await createClient(ant.socket).call('POST /objects', { body: { type, name: 'mesh', content } });
  }
  return ['backups ls'];
}

/**
 * Lets eel join and set a config. Then an alert target is told of its loss, and ant removes it while cat is
 * away. Returns its invites. From 0.5.0 on, a stack of eel fails over to ant.
 */
async function storeRevocation(ant: Host, eel: Host, catAgent: ChildProcess): Promise<string[]> {
  const agent = await start(eel, 4);
  const admitting = shoal(ant, 'invite', '--expires', '7000d').trim();
  shoal(eel, 'join', admitting);
  const own = shoal(eel, 'invite', '--expires', '7000d').trim();
  writeFileSync(join(eel.dir, 'config'), 'set by eel\n');
  shoal(eel, 'config', 'set', 'before-removal', join(eel.dir, 'config'));
  await until('ant has the config', async () => shoal(ant, 'config', 'ls').includes('before-removal'));
  shoal(ant, 'notify', 'add', '--name', 'team', `${receiver.url}/hook`);
  if (isAtLeast('0.5.0')) await storeStandby(ant, eel, 'compose-0.5.0.yml', 'till');
  await endAgent(agent, 'SIGKILL');
  await until('the loss of eel is told', async () => aboutLossOf('eel', receiver.hooked('/hook')).length > 0);
  if (isAtLeast('0.4.0')) shoal(ant, 'alerts', 'mute', 'eel', '--for', '30d');
  if (isAtLeast('0.5.0')) shoal(ant, 'failover', '--force', '--yes', 'till');
  await endAgent(catAgent, 'SIGTERM');
  shoal(ant, 'host', 'remove', '--force', 'eel');
  return [admitting, own];
}

/**
 * Saves the disks of eel and cat. Neither has heard of the removal, and both have a later change by eel. No
 * other agent may run.
 */
async function saveUnaware(eel: Host, cat: Host): Promise<void> {
  const agents = await Promise.all([start(eel, 4), start(cat, 3)]);
  await until('eel takes a change', async () =>
    Boolean(shoal(eel, 'config', 'set', 'after-removal', join(eel.dir, 'config'))),
  );
  await until('cat has it', async () => shoal(cat, 'config', 'ls').includes('after-removal'));
  for (const agent of agents) await endAgent(agent, 'SIGTERM');
  for (const host of [eel, cat]) saveDisk(host, `${host.name}.tar.gz`);
}

const receiver = await startReceiver(`${release.subnet}.1`, RECEIVER_PORT);
try {
  const hosts: Host[] = [];
  const agents = [];
  for (const [index, name] of ['ant', 'bee', 'cat'].entries()) {
    const host = { ...(await createHost(name)), launcher };
    hosts.push(host);
    agents.push(await start(host, index + 1));
  }
  const [ant, bee, cat] = hosts as [Host, Host, Host];

  shoal(ant, 'init');
  const invite = shoal(ant, 'invite', '--expires', '7000d', '--uses', '100').trim();
  for (const host of [bee, cat]) shoal(host, 'join', invite);
  await until('all see three hosts', async () =>
    hosts.every((host) => shoal(host, 'hosts').split('alive').length === 4),
  );
  shoal(ant, 'host', 'label', 'ant', 'disk=ssd', 'rack=a');
  shoal(ant, 'host', 'label', 'bee', 'disk=ssd');
  shoal(ant, 'deploy', '-f', join(import.meta.dirname, 'compose.yml'), 'shop');
  for (const image of ['changed:2', 'changed:3']) shoal(ant, 'update', 'shop_changed', '--image', image);
  shoal(bee, 'update', 'shop_web', '--env', 'LEVEL=debug');
  shoal(ant, 'update', 'shop_web', '--image', 'web:2');
  shoal(bee, 'rollback', 'shop_web');
  shoal(ant, 'rm', 'shop_removed');
  shoal(ant, 'host', 'drain', 'cat');
  const isAt = (host: Host): boolean => /cat .*drain/.test(shoal(host, 'hosts'));
  await until('all know that cat is drained', async () => hosts.every(isAt));
  const isFirst = !isAtLeast('0.2');
  const more = isFirst ? [] : storeNewerKinds(ant, bee);
  const eel = isAtLeast('0.3.0') ? { ...(await createHost('eel')), launcher } : null;
  if (isAtLeast('0.4.0')) more.push(...storeStacks(ant), ...(await storeAccess(ant, `${release.subnet}.1`)));
  if (isAtLeast('0.5.0'))
    more.push(...storeGrants(ant), ...(await storeMeshBackup(ant, repositoryAt(release.subnet))));
  if (isAtLeast('0.6.0')) more.push(...(await storeFinished(ant)));
  if (isAtLeast('0.7.0')) more.push(...storeSeeded(ant));
  if (isAtLeast('0.8.0')) more.push(...storeUnfinished(ant), ...(await storeAged(ant)));
  if (eel) await storeStandby(ant, bee, 'compose-0.3.0.yml', 'vault');
  const revokedInvites = eel ? await storeRevocation(ant, eel, agents.pop()!) : undefined;
  if (eel) more.push('notify ls', 'inspect vault_db');
  if (isAtLeast('0.5.0')) more.push('inspect till_db');

  mkdirSync(target, { recursive: true });
  rmSync(join(target, 'backup.json'), { force: true });
  // Only a backup with keys has secrets.
  shoal(ant, 'backup', ...(isFirst ? [] : ['--keys']), join(target, 'backup.json'));
  const commands = ['hosts', 'services', 'ps', ...SERVICES.map((name) => `inspect shop_${name}`), ...more];
  const answers = Object.fromEntries(
    commands.map((command) => [command, JSON.parse(shoal(ant, ...command.split(' '), '--json'))]),
  );
  writeFileSync(
    join(target, 'answers.json'),
    `${JSON.stringify({ madeAt: new Date(), invite, revokedInvites, answers }, undefined, 1)}\n`,
  );
  for (const agent of agents) await endAgent(agent, 'SIGTERM');
  saveDisk(ant, 'data.tar.gz');
  if (eel) await saveUnaware(eel, cat);
} finally {
  receiver.close();
  await endAll();
}
