/**
 * Makes the test data of a release again: what a host keeps on its disk, a backup, an invite, and the answers of that
 * release. Check its commit out, run `npm ci` there, and give its folder: `node test/cli/stored/make.ts 0.2 FOLDER`.
 * For 0.2 it also needs the commands docker and openssl.
 */
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { createHost, endAgent, endAll, type Host, startAgent, until, volumeFolder } from '../hosts.ts';
import { RELEASES } from './releases.ts';

const release = RELEASES.find(({ name }) => name === process.argv[2]);
if (!release) throw new Error(`name a release: ${RELEASES.map(({ name }) => name).join(' or ')}`);
const target = join(import.meta.dirname, release.name);
const launcher = join(resolve(process.argv[3] ?? ''), 'cli', 'shoal');
/** Containers get these variables of the agent, and the store keeps them. */
const PLAIN = { PATH: '/usr/local/bin:/usr/bin:/bin', HOME: '/' };
const SERVICES = ['web', 'everywhere', 'changed', 'job'];

const shoal = (host: Host, ...args: string[]): string =>
  execFileSync(launcher, ['--socket', host.socket, ...args], { encoding: 'utf8' });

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

try {
  const hosts: Host[] = [];
  const agents = [];
  for (const [index, name] of ['ant', 'bee', 'cat'].entries()) {
    const host = { ...(await createHost(name)), launcher };
    hosts.push(host);
    // The store then holds no address or port that anything else may have.
    const where = ['--listen', `${release.subnet}.${index + 1}:7946`, '--socket', host.socket];
    agents.push(await startAgent(host, where, PLAIN));
  }
  const [ant, bee, cat] = hosts as [Host, Host, Host];

  shoal(ant, 'init');
  const invite = shoal(ant, 'invite', '--expires', '7000d').trim();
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
  const isFirst = release.name === '0.1.0';
  const more = isFirst ? [] : storeNewerKinds(ant, bee);

  rmSync(target, { recursive: true, force: true });
  mkdirSync(target);
  // Only a backup with keys has secrets.
  shoal(ant, 'backup', ...(isFirst ? [] : ['--keys']), join(target, 'backup.json'));
  const commands = ['hosts', 'services', 'ps', ...SERVICES.map((name) => `inspect shop_${name}`), ...more];
  const answers = Object.fromEntries(
    commands.map((command) => [command, JSON.parse(shoal(ant, ...command.split(' '), '--json'))]),
  );
  writeFileSync(join(target, 'answers.json'), `${JSON.stringify({ invite, answers }, undefined, 1)}\n`);
  for (const agent of agents) await endAgent(agent, 'SIGTERM');
  execFileSync('tar', ['-czf', join(target, 'data.tar.gz'), '-C', ant.dir, 'data']);
} finally {
  await endAll();
}
