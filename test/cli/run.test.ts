/**
 * `shoal run` with two real agents: it runs one command with a service's settings and leaves nothing behind.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { LocalApi } from '../../agent/between/operations/own-routes.ts';
import { removeLeftoverOneOffs } from '../../agent/features/run/leftovers.ts';
import type { ServiceInfo } from '../../protocol/base/contract/api.ts';
import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import { service, task } from './fake-agent.ts';
import {
  createHost,
  endAgent,
  endAll,
  type Host,
  inviteOf,
  LAUNCHER,
  on,
  startAgent,
  twoHosts,
  until,
  untilUsable,
} from './hosts.ts';
import { ignoringWaits, withoutWaitNotes } from './run.ts';

const FILE = `services:
  web:
    image: x
    command: [sh, -c, 'exec sleep 1000']
    environment: {COLOUR: deep blue, SIZE: small}
    deploy: {replicas: 2}
`;

let first: Host;

beforeAll(async () => {
  [first] = await twoHosts();
  writeFileSync(join(first.dir, 'shop.yml'), FILE);
  expect(await on(first, 'deploy', '-f', join(first.dir, 'shop.yml'), 'shop')).toMatchObject({ code: 0 });
});
afterAll(endAll);

const services = async (host = first): Promise<string[]> => {
  const { data }: { data: ServiceInfo[] } = JSON.parse((await on(host, 'services', '--json')).out);
  return data.map(({ name }) => name);
};

const script = (text: string): string[] => ['--', 'sh', '-c', text];

describe('shoal run', () => {
  it.each(['first', 'second'])('returns the exit code and both outputs from %s', async (host) => {
    const ran = await on(
      first,
      'run',
      '--host',
      host,
      'shop_web',
      ...script('echo $SHOAL_HOST; echo err >&2; exit 7'),
    );
    expect(ignoringWaits(ran)).toEqual({ code: 7, out: `${host}\n`, err: 'err\n' });
    expect(await services()).toEqual(['shop_web']);
  });

  it('gives the command the variables of the service and its own', async () => {
    const given = ['-e', 'SIZE=large', '-e', 'MORE=1', '-w', '/usr'];
    const ran = await on(first, 'run', ...given, 'web', ...script('echo $COLOUR $SIZE $MORE; pwd'));
    expect(ignoringWaits(ran)).toEqual({ code: 0, out: 'deep blue large 1\n/usr\n', err: '' });
  });

  it('prints the output to its last line', async () => {
    const { code, out } = await on(first, 'run', '--host', 'second', 'web', ...script('seq 5000'));
    expect(code).toBe(0);
    expect(out).toBe(Array.from({ length: 5_000 }, (_, index) => `${index + 1}\n`).join(''));
  });

  it('fails with one line if the command cannot start', async () => {
    const { code, out, err } = await on(first, 'run', '-w', '/no/such/folder', 'web', '--', 'true');
    expect({ code, out }).toEqual({ code: 1, out: '' });
    expect(withoutWaitNotes(err)).toMatch(/^shoal: start failed: .*\n$/);
    expect(await services()).toEqual(['shop_web']);
  });

  it('prints lines of JSON with --json', async () => {
    const { out } = await on(first, '--json', 'run', 'web', '--', 'echo', 'one');
    expect(JSON.parse(out)).toMatchObject({ stream: 'stdout', line: 'one' });
  });

  it('refuses an unknown service or host, and options behind the service', async () => {
    expect(await on(first, 'run', 'wbe', '--', 'true')).toMatchObject({ code: 1 });
    expect(await on(first, 'run', '--host', 'third', 'web', '--', 'true')).toMatchObject({ code: 1 });
    const misplaced = await on(first, 'run', 'web', '-e', 'A=b', 'true');
    expect(misplaced).toEqual({
      code: 2,
      out: '',
      err: 'shoal: put -e before the service name, or put "--" before the command\n',
    });
  });
});

/** Starts `shoal run` and waits for its first line of output. */
const begin = async (...line: string[]): Promise<ChildProcess> => {
  const caller = spawn(LAUNCHER, ['--socket', first.socket, 'run', ...line], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  await once(caller.stdout, 'data');
  return caller;
};
const GOES_ON = script('echo ready; while :; do sleep 0.2; done');
const isOneOff = (name: string): boolean => /^shop_web-run-\w{4}$/.test(name);

describe('a command of shoal run', () => {
  it('is a service that no deploy touches, and that Ctrl-C removes', async () => {
    const caller = await begin('web', ...GOES_ON);
    expect((await services()).filter(isOneOff)).toHaveLength(1);
    const again = await on(first, 'deploy', '--prune', '-f', join(first.dir, 'shop.yml'), 'shop');
    expect(again.code).toBe(0);
    expect(`${again.out}${again.err}`).not.toContain('-run-');
    expect((await services()).filter(isOneOff)).toHaveLength(1);
    const exited = once(caller, 'exit');
    caller.kill('SIGINT');
    expect(await exited).toEqual([130, null]);
    expect(await services()).toEqual(['shop_web']);
  });

  it('ends when nobody reads its output any more', async () => {
    const caller = await begin('web', ...script('while :; do echo line; sleep 0.1; done'));
    const exited = once(caller, 'exit');
    caller.stdout?.destroy();
    expect(await exited).toEqual([141, null]);
    expect(await services()).toEqual(['shop_web']);
  });

  it('fails when its host leaves', async () => {
    const third = await createHost('third');
    const agent = await startAgent(third);
    expect(await on(third, 'join', await inviteOf(first))).toMatchObject({ code: 0 });
    await untilUsable(first, third);
    const ran = on(first, 'run', '--host', 'third', 'web', '--', 'sleep', '1000');
    await until('it runs', async () => (await on(first, 'ps', 'host:third')).out.includes('running'));
    await on(third, 'leave', '--force');
    const { code, err } = await ran;
    expect(code).toBe(1);
    const told = withoutWaitNotes(err)
      .split('\n')
      .filter((line) => line.startsWith('shoal: '));
    expect(told).toEqual([
      'shoal: third went down or became unreachable while the command was running there: the command may have done only part of its work',
    ]);
    expect(await services()).toEqual(['shop_web']);
    await endAgent(agent, 'SIGTERM');
  });
});

it('a run removes the commands that lost agents have left, an hour after their end', async () => {
  const at = (hours: number): string => new Date(Date.now() - hours * 3_600_000).toISOString();
  const left: Record<string, { label?: string; exitCode: number | null; since: string }> = {
    'shop_web-run-old1': { label: 'shop_web', exitCode: 0, since: at(2) },
    'shop_web-run-new1': { label: 'shop_web', exitCode: 0, since: at(0.5) },
    'shop_web-run-runs': { label: 'shop_web', exitCode: null, since: at(2) },
    'shop_web-run-club': { exitCode: 0, since: at(2) },
  };
  const specOf = (Name: string, label?: string): ServiceSpec => ({
    Name,
    Labels: label === undefined ? {} : { 'shoal.run': label },
    TaskTemplate: { ContainerSpec: { Image: 'x' } },
  });
  const removed: string[] = [];
  const answers: Record<string, (name: string) => unknown> = {
    'GET /services': () => ['shop_web', ...Object.keys(left)].map((name) => service({ id: name, name })),
    'GET /services/:service': (name) => {
      const { label, ...over } = left[name] ?? {};
      return { ...service({ name }), spec: specOf(name, label), tasks: [task(over)] };
    },
    'DELETE /services/:service': (name) => removed.push(name),
  };
  const routes: LocalApi = {
    call: async (route, input) => ({ data: answers[route]!(input?.params?.['service'] ?? '') as never }),
  };
  await removeLeftoverOneOffs(routes, specOf('shop_web'));
  expect(removed).toEqual(['shop_web-run-old1']);
});
