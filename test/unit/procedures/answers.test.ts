/** What drills, restores and other procedures on data say and leave behind when they are refused or fail. */
import { existsSync, mkdtempSync, readdirSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { actOnDrill } from '../../../agent/data/clone/drill.ts';
import { parseAddressRange } from '../../../protocol/base/addresses/range.ts';
import { listDrills } from '../../../protocol/views/clone/drills.ts';
import { stackHistory } from '../../../protocol/views/queries/deploys.ts';
import { startAgent } from '../../../sim/machine/host.ts';
import { stateOf } from '../../../sim/mesh/mesh.ts';
import { ask, carryOut, type Order } from './ask.ts';
import { enter } from './fakes/life.ts';
import { fakeMachine } from './fakes/machine.ts';
import { createBed, kill, play } from './mesh.ts';
import { PROCEDURES } from './procedures.ts';
import { DB, openShop, shopSpec } from './shop.ts';

fakeMachine();

const LIMIT_MS = 300_000;

/** Returns two hosts with the shop and one backup of it. `asker` is the host without the data. */
async function shopWithBackup() {
  const root = realpathSync(mkdtempSync(join(tmpdir(), 'shoal-answers-')));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const bed = createBed(root, { hosts: 2, range: parseAddressRange('10.200.0.0/16')! });
  const shop = openShop(bed);
  await play(bed, 3_000);
  const story = await PROCEDURES.backup.begin(bed, shop);
  const asker = () => bed.machines.get(story.asker)!;
  const home = () => bed.machines.get(story.home)!;
  await carryOut(bed, asker(), story.order);

  /** Returns how an order has ended, and all that it has said. */
  async function answerTo(order: Order): Promise<string> {
    const { end, said } = ask(asker(), order);
    await play(bed, LIMIT_MS, end);
    return `${end()}: ${said.join('; ')}`;
  }
  return { bed, asker, home, answerTo };
}

describe('a scheduled drill', () => {
  it('is an operation, so that consoles show it', async () => {
    const { bed, asker } = await shopWithBackup();
    const { member, life } = asker();
    const action = { stack: 'shop' };
    enter(life, () => void actOnDrill(member as never, action, new AbortController().signal));
    const listed = () => member.operations.list().find(({ about }) => about?.action === 'drill');
    expect(listed()).toMatchObject({ about: { name: 'shop' }, state: 'running', isCancellable: false });
    await play(bed, LIMIT_MS, () => listed()?.endedAt);
    expect(listed()).toMatchObject({ state: 'done' });
  });
});

describe('a drill', () => {
  const drill = (body: object = {}): Order => ({
    route: 'POST /stacks/:stack/drill',
    params: { stack: 'shop' },
    body: { check: { app: 'verify' }, ...body },
  });

  /** `exitCode` ends each check. */
  async function drilling(exitCode: () => Promise<number>) {
    const scene = await shopWithBackup();
    const checks = { begun: 0 };
    for (const { member } of scene.bed.machines.values())
      member.engine.exec = async () => {
        checks.begun += 1;
        return { output: [{ bytes: Buffer.from('too old') }], exitCode } as never;
      };
    const leftovers = (): string[] =>
      [...scene.bed.machines.values()]
        .flatMap(({ docker, host }) => [
          ...(existsSync(docker.root) ? readdirSync(docker.root) : []),
          ...[...stateOf(host).services.values()].map(({ name }) => name),
        ])
        .filter((name) => name.startsWith('drill-'));
    const untilChecking = async () => {
      await play(scene.bed, LIMIT_MS, () => checks.begun > 0);
      expect(leftovers()).not.toEqual([]);
    };
    return { ...scene, leftovers, untilChecking };
  }
  const never = () => new Promise<number>(() => undefined);

  it('fails by its check, leaves nothing, and is listed with its result', async () => {
    let code = 3;
    const { asker, answerTo, leftovers } = await drilling(async () => code);
    const last = () => listDrills(stateOf(asker().host))[0]?.last;
    expect(await answerTo(drill())).toMatch(/^failed: .*the check in app exited with code 3: too old/);
    expect([leftovers(), last()?.error]).toEqual([[], expect.stringContaining('too old')]);
    code = 0;
    expect(await answerTo(drill())).toMatch(/^done/);
    expect([leftovers(), last()]).toMatchObject([[], { figures: { checks: 1 }, error: null }]);
  });

  it('whose check hangs ends in time, and leaves nothing', async () => {
    const { answerTo, leftovers } = await drilling(never);
    expect(await answerTo(drill({ timeoutMs: 20_000 }))).toMatch(/^failed: .*did not finish within 20 s/);
    expect(leftovers()).toEqual([]);
  });

  it('lets no second one run, and leaves nothing when it is cancelled', async () => {
    const { bed, asker, answerTo, leftovers, untilChecking } = await drilling(never);
    const first = ask(asker(), drill());
    await untilChecking();
    expect(await answerTo(drill())).toMatch(/^failed: .*is running or removing a drill of shop/);
    first.cancel?.();
    await play(bed, LIMIT_MS, first.end);
    expect([first.end(), leftovers()]).toEqual(['failed', []]);
  });

  it('whose agent dies is removed without another drill', async () => {
    const { bed, asker, leftovers, untilChecking } = await drilling(never);
    ask(asker(), drill());
    await untilChecking();
    kill(bed, asker());
    startAgent(asker().host);
    expect(await play(bed, LIMIT_MS, () => leftovers().length === 0)).toBe(true);
  });

  it('loses its volumes later if their engine fails at its end', async () => {
    const { bed, answerTo, leftovers } = await drilling(async () => 0);
    const engines = [...bed.machines.values()].map(({ member }) => member.engine);
    const working = engines.map(({ removeVolume }) => ({ removeVolume }));
    for (const engine of engines) engine.removeVolume = () => Promise.reject(new Error('the engine is down'));
    expect(await answerTo(drill())).toContain('the engine is down');
    expect(leftovers()).not.toEqual([]);
    for (const [at, engine] of engines.entries()) Object.assign(engine, working[at]);
    expect(await play(bed, LIMIT_MS, () => leftovers().length === 0)).toBe(true);
  });
});

it('a restore refuses volumes with data, and says which backups there are', async () => {
  const { answerTo, home } = await shopWithBackup();
  const ofStack = (stack: string, body: object = {}) =>
    answerTo({ route: 'POST /stacks/:stack/restore', params: { stack }, body });
  expect(await ofStack('shop')).toMatch(
    new RegExp(`^failed: shop_db has data on ${home().host.name}.*--keep-data`),
  );
  expect(
    await answerTo({ route: 'POST /volumes/:volume/restore', params: { volume: DB }, body: {} }),
  ).toMatch(/^failed: .*--as NAME.*--overwrite/);
  expect(await ofStack('shop', { atMs: 1_000 })).toMatch(
    /^failed: the oldest backup of the stack shop is from/,
  );
  const from = { to: '/b', password: 'secret', credentials: null };
  expect(await ofStack('shpo', { from })).toMatch(
    /^failed: .*no backup of the stack shpo, only of the stack shop/,
  );
});

it('a backup names the stack that saves a volume, and creates no repository in place of one that is gone', async () => {
  const { bed, answerTo } = await shopWithBackup();
  const run = (name: string) => answerTo({ route: 'POST /backups/:name/run', params: { name }, body: {} });
  await expect(run(DB)).resolves.toContain('shop_db is backed up as part of shop');
  bed.repository.snapshots = null;
  expect(await run('shop')).toMatch(/^failed: .*no longer exists: .*`shoal backups run --init shop`/);
  expect(bed.repository.snapshots).toBeNull();
});

it('the history has who replaced a Compose project, also if that runs on another host', async () => {
  const root = realpathSync(mkdtempSync(join(tmpdir(), 'shoal-answers-')));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const procedure = PROCEDURES['replace-compose'];
  const bed = createBed(root, procedure.mesh);
  const shop = openShop(bed);
  await play(bed, 3_000);
  const story = await procedure.begin(bed, shop);
  const asker = bed.machines.get(story.asker)!;
  const query = { author: 'Ops', commit: 'abc1234', message: 'moved' };
  await carryOut(bed, asker, { ...story.order, query });
  expect(stackHistory(stateOf(asker.host), 'shop')).toMatchObject([query]);
});

it('the replacement of a Compose project says so if there is no such project', async () => {
  const { answerTo } = await shopWithBackup();
  const body = { stack: 'none', services: [{ ...shopSpec(), Name: 'none_app' }] };
  expect(await answerTo({ route: 'POST /deploy/replace-compose', body })).toMatch(
    /^failed: no host is running a Compose project none/,
  );
});
