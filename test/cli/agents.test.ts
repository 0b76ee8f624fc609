/** The command line with real agents and the process engine: how agents start, join, leave and end. */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, existsSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, expect, it } from 'vitest';
import { createClient } from '../../cli/connection/client/client.ts';
import {
  createHost,
  deploy,
  endAgent,
  endAll,
  inviteOf,
  on,
  spawnAgent,
  startAgent,
  until,
} from './hosts.ts';

/** longer than it may take to reach a host for a log */
const FOLLOW_MS = 3_500;

const processesWith = (word: string): string[] =>
  execFileSync('ps', ['-eo', 'args'], { encoding: 'utf8' })
    .split('\n')
    .filter((line) => line.includes(word) && line.includes('sh -c'));

afterAll(endAll);

it('an agent refuses a --socket that is another file, and keeps that file', async () => {
  const host = await createHost('file');
  writeFileSync(host.socket, 'precious');
  const child = spawnAgent(host, ['--socket', host.socket]);
  let said = '';
  child.stderr?.on('data', (chunk) => {
    said += chunk;
  });
  const [code] = await once(child, 'close');
  expect(code).toBe(1);
  expect(said).toMatch(/^shoal agent: --socket .*s\.sock: this file is not a socket; use another path\n$/);
  expect(readFileSync(host.socket, 'utf8')).toBe('precious');
});

it('an agent whose log is on a full disk goes on, and can be stopped', async () => {
  const host = await createHost('full');
  const disk = openSync('/dev/full', 'w');
  const child = await startAgent(host, ['--socket', host.socket], {}, disk);
  closeSync(disk);
  expect(await on(host, 'init')).toMatchObject({ code: 0 });
  await endAgent(child, 'SIGTERM');
  expect(child.exitCode).toBe(0);
});

/** makes the agent leave a rejected promise unhandled when it opens its second server */
const FORGETFUL = `--import "data:text/javascript,import net from 'node:net';import { syncBuiltinESMExports } from 'node:module';const make=net.createServer;let made=0;net.createServer=(...how)=>{if(++made===2)Promise.reject(new Error('planted'));return make(...how)};syncBuiltinESMExports()"`;

it('an unhandled rejection does not end an agent that is starting', async () => {
  const host = await createHost('forgetful');
  const first = await startAgent(host);
  expect(await on(host, 'init')).toMatchObject({ code: 0 });
  await endAgent(first, 'SIGTERM');
  const child = await startAgent(host, ['--socket', host.socket], { NODE_OPTIONS: FORGETFUL });
  await endAgent(child, 'SIGTERM');
});

it('an agent uses the socket in its configuration file', async () => {
  const host = await createHost('file-config');
  const file = join(host.dir, 'agent.yml');
  writeFileSync(file, `socket: ${host.socket}\n`);
  await endAgent(await startAgent(host, ['--config', file]), 'SIGTERM');
});

it('leave ends the tasks of the host for good, and the last host needs --force', async () => {
  const host = await createHost('alone');
  const child = await startAgent(host);
  expect(await on(host, 'init')).toMatchObject({ code: 0 });
  const word = `leave-${process.pid}`;
  expect(
    await deploy(host, 'web', 'global', `: ${word}; trap '' TERM; while :; do sleep 0.2; done`),
  ).toMatchObject({
    code: 0,
  });
  expect(processesWith(word)).not.toEqual([]);
  const refused = await on(host, 'leave');
  expect(refused).toMatchObject({ code: 1, out: '' });
  expect(refused.err).toMatch(
    /^shoal: alone is the last host: the mesh and service test_web would be lost with it; /,
  );
  expect(processesWith(word)).not.toEqual([]);
  expect(await on(host, 'leave', '--force')).toMatchObject({ code: 0, err: '' });
  expect(processesWith(word)).toEqual([]);
  await endAgent(child, 'SIGTERM');
});

it('a second host joins after a failed try, shows up in a followed log, leaves, and joins again', async () => {
  const [first, second] = [await createHost('first'), await createHost('second')];
  const inviter = await startAgent(first);
  expect(await on(first, 'init')).toMatchObject({ code: 0 });
  const invite = await inviteOf(first, 3);

  // The inviter stops answering, and the joining agent is killed while it waits.
  inviter.kill('SIGSTOP');
  const joiner = await startAgent(second);
  const cut = on(second, 'join', invite);
  await until('the join has begun', async () => existsSync(join(second.dir, 'data', 'store')));
  await sleep(1_500);
  expect((await on(second, 'leave')).err).toContain('is joining or leaving a mesh');
  await endAgent(joiner, 'SIGKILL');
  expect(await cut).toMatchObject({ code: 1 });
  inviter.kill('SIGCONT');
  await startAgent(second);
  expect((await on(second, 'hosts')).err).toContain('not a member of a mesh yet');
  expect(await on(second, 'join', invite)).toMatchObject({ code: 0 });

  expect(await deploy(first, 'clock', 'global', 'while :; do echo tick; sleep 0.2; done')).toMatchObject({
    code: 0,
  });
  const started = performance.now();
  for await (const { host, stream, line } of createClient(first.socket).logs({
    params: { service: 'test_clock' },
    query: { follow: true, tail: 1 },
  })) {
    expect({ stream, line }).toEqual({ stream: 'stdout', line: 'tick' });
    if (host === 'second' && performance.now() - started > FOLLOW_MS) break;
  }

  expect(await on(second, 'leave')).toMatchObject({ code: 0 });
  expect(await on(second, 'join', invite)).toMatchObject({ code: 0 });
  await until('the name belongs to the host that has joined again', async () => {
    const { out } = await on(first, 'host', 'inspect', 'second');
    return out.includes('state: alive');
  });
  expect(await on(first, 'rm', '--stack', 'test')).toMatchObject({ code: 0 });
  await until('nothing runs', async () => (await on(first, 'ps', '--json')).out.includes('"data":[]'));
});
