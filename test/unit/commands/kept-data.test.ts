/** Commands that leave a service without the data that its operator expects say so. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { afterEach, expect, it, onTestFinished, vi } from 'vitest';
import type { ServiceVersionInfo } from '../../../protocol/base/contract/results.ts';
import { freshness, startFakeAgent, task, WRITTEN } from '../../cli/fake-agent.ts';
import { on, shoal } from '../../cli/run.ts';
import { endMesh, startMesh } from './mesh.ts';

afterEach(endMesh);

it('a deploy that drops a mount asks at a terminal, and refuses a script', async () => {
  const host = await startMesh();
  function deploy(names: string[], typed?: string, ...flags: string[]) {
    const file = join(host.dir, 'desk.yml');
    const web = {
      image: 'x',
      command: ['sleep', '1000'],
      volumes: names.map((name) => (name.includes(':') ? name : `${name}:/${name}`)),
    };
    writeFileSync(file, JSON.stringify({ services: { web }, volumes: { a: {}, b: {}, c: {} } }));
    const stdin = Object.assign(new PassThrough().end(typed), { isTTY: true });
    const terminal = typed !== undefined && { isTerminal: true, stdin };
    return shoal(['deploy', '-d', '-f', file, 'desk', ...flags], { socket: host.socket, ...terminal });
  }
  await deploy(['a', 'b', 'c']);
  await expect.poll(async () => (await on(host, 'ps')).out).toContain('running');
  expect(await deploy(['a', 'b', 'c'], '')).toMatchObject({ code: 0 });
  expect(await deploy(['a', 'b'], '\n')).toMatchObject({
    code: 1,
    err: expect.stringMatching(/desk_web would no longer mount desk_c.*Continue.*nothing was changed/),
  });
  expect(await deploy(['a', 'b'])).toMatchObject({
    code: 1,
    err: expect.stringMatching(/^shoal: desk_web would no longer mount desk_c.*add --yes to confirm\n$/),
  });
  expect((await deploy(['a', 'b:/typo'], '\n')).err).toMatch(/desk_b at \/b.*nothing was changed/s);
  expect(await deploy(['a'], 'y\n')).toMatchObject({ code: 0 });
  expect(await deploy([], '', '--yes')).toMatchObject({ code: 0 });
});

it('a deploy or rollback to another volume asks at a terminal, and a script needs --yes', async () => {
  const host = await startMesh();
  function run(words: string[], typed?: string) {
    const stdin = Object.assign(new PassThrough().end(typed), { isTTY: true });
    return shoal(words, { socket: host.socket, ...(typed !== undefined && { isTerminal: true, stdin }) });
  }
  function deploy(volumes: string[], typed?: string) {
    const file = join(host.dir, 'desk.yml');
    const web = { image: 'x', command: ['sleep', '1000'], volumes };
    writeFileSync(file, JSON.stringify({ services: { web }, volumes: { a: {}, b: {} } }));
    return run(['deploy', '-f', file, 'desk'], typed);
  }
  await deploy(['a:/data', 'b:/copy']);
  expect((await deploy(['b:/data', 'b:/copy'], '\n')).err).toMatch(/kept in desk_a.*nothing was changed/);
  expect(await deploy(['b:/data'], 'y\n')).toMatchObject({ code: 0 });
  expect(await run(['rollback', 'desk_web'], '')).toMatchObject({ code: 0 });
  const asked = { code: 1, err: expect.stringMatching(/hides the writes to desk_a.*Continue/) };
  expect(await run(['rollback', 'desk_web', '--to', '2'], '\n')).toMatchObject(asked);
  expect(await run(['rollback', 'desk_web'], '\n')).toMatchObject(asked);
  expect(await run(['rollback', 'desk_web'])).toMatchObject({ code: 1 });
  expect(await run(['rollback', 'desk_web'], 'y\n')).toMatchObject({ code: 0 });
  expect(await deploy(['a:/data'])).toMatchObject({ code: 1, err: expect.stringContaining('add --yes') });
  expect(await run(['deploy', '-f', join(host.dir, 'desk.yml'), 'desk', '--yes'])).toMatchObject({ code: 0 });
  const refused = {
    code: 1,
    err: expect.stringMatching(/^shoal: .*writes to desk_a.*add --yes to confirm\n$/),
  };
  expect(await run(['rollback', 'desk_web'])).toMatchObject(refused);
  const { data: versions } = JSON.parse((await run(['history', 'desk_web', '--json'])).out);
  const { number } = versions.find((version: ServiceVersionInfo) => version.isRollbackTarget);
  expect(await run(['rollback', 'desk_web', '--to', String(number)])).toMatchObject(refused);
  expect(await run(['rollback', 'desk_web', '--yes', '-d'])).toMatchObject({ code: 0 });
});

it.each([
  ['kept', 'unchanged', [], 1, /^shoal: nothing was restored.*--overwrite/m],
  ['kept', 'restored', [], 0, /^note: no data was restored.*--overwrite/m],
  ['kept', 'restored', ['--at', '2h'], 1, /^shoal: no data was restored/m],
  ['restored', 'unchanged', [], 0, /^(?!.*--overwrite)/s],
])('a restore with its volume %s and its service %s, %j', async (volume, service, flags, code, said) => {
  const items = Object.entries({ volume, service }).map(([type, result]) => ({ type, name: 'db', result }));
  const result = { data: { items, notes: [], services: [] }, freshness: freshness() };
  const agent = await startFakeAgent({
    'POST /stacks/:stack/restore': (_, response) => {
      response.end(`${JSON.stringify({ result })}\n`);
      return WRITTEN;
    },
  });
  onTestFinished(agent.close);
  const ended = await shoal(['restore', 'desk', '-d', ...flags], { socket: agent.socket });
  expect(ended).toMatchObject({ code, err: expect.stringMatching(said) });
});

it('a restore that asks first prints its table once', async () => {
  const items = [{ type: 'volume', name: 'db', result: 'restored' }];
  const result = {
    data: { at: '2026-03-01T03:00:00Z', items, notes: [], services: [] },
    freshness: freshness(),
  };
  const agent = await startFakeAgent({
    'POST /stacks/:stack/restore': (_, response) => {
      response.end(`${JSON.stringify({ result })}\n`);
      return WRITTEN;
    },
  });
  onTestFinished(agent.close);
  const stdin = Object.assign(new PassThrough().end('y\n'), { isTTY: true });
  const { code, out } = await shoal(['restore', 'desk', '-d', '--overwrite'], {
    socket: agent.socket,
    isTerminal: true,
    stdin,
  });
  expect([code, out.match(/RESULT/g)?.length]).toEqual([0, 1]);
});

it.each([
  ['2026-03-01T03:00:04Z', '2026-03-01T03:00:04Z'],
  ['2026-03-01T09:00:00Z', '2026-03-01T03:00:00Z'],
  ['latest', '2026-03-01T03:00:00Z'],
])('a restore --at %s that asks first restores the backup of its plan', async (given, sent) => {
  const data = {
    at: '2026-03-01T03:00:00Z',
    dataAt: '2026-03-01T03:00:04Z',
    items: [],
    notes: [],
    services: [],
  };
  const agent = await startFakeAgent({
    'POST /stacks/:stack/restore': (_, response) => {
      response.end(`${JSON.stringify({ result: { data, freshness: freshness() } })}\n`);
      return WRITTEN;
    },
  });
  onTestFinished(agent.close);
  const stdin = Object.assign(new PassThrough().end('y\n'), { isTTY: true });
  const words = ['restore', 'desk', '-d', '--overwrite', '--at', given];
  await shoal(words, { socket: agent.socket, isTerminal: true, stdin });
  expect(agent.asked.at(-1)?.body).toMatchObject({ dryRun: false, atMs: Date.parse(sent) });
});

it('a revert fails while its task still has the previous container', async () => {
  const agent = await startFakeAgent({
    'POST /volumes/:volume/revert': () => ({ volumes: ['data'], host: 'alpha', restarting: [task()] }),
    'GET /tasks': () => [task()],
  });
  onTestFinished(agent.close);
  expect(
    await shoal(['volume', 'revert', 'old', '--timeout', '1ms'], { socket: agent.socket }),
  ).toMatchObject({
    code: 1,
    err: expect.stringContaining('data is reverted, but not all its tasks are running'),
  });
});

it.each(['revert old', 'restore data --at latest'])(
  'volume %s waits for as long as its task may take to start',
  async (words) => {
    let now = performance.now();
    const healthyAt = now + 150_000;
    const clock = vi.spyOn(performance, 'now').mockImplementation(() => now);
    onTestFinished(() => clock.mockRestore());
    const agent = await startFakeAgent({
      'POST /volumes/:volume/revert': () => ({ volumes: ['data'], host: 'alpha', restarting: [task()] }),
      'POST /volumes/:volume/restore': (_, response) => {
        const data = { volume: 'data', host: 'alpha', notes: [], tasks: [task()] };
        response.end(`${JSON.stringify({ result: { data, freshness: freshness() } })}\n`);
        return WRITTEN;
      },
      'GET /tasks': () => {
        now += 40_000;
        return [
          task({
            containerId: 'new',
            state: now < healthyAt ? 'starting' : 'running',
            startLimitMs: 180_000,
          }),
        ];
      },
    });
    onTestFinished(agent.close);
    expect(await shoal(['volume', ...words.split(' ')], { socket: agent.socket })).toMatchObject({ code: 0 });
  },
);
