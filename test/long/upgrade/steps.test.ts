// A user upgrades a mesh of release 0.8 from a laptop, by the upgrade steps of the changelog, while customers
// order all the time. Each test goes on where the last has ended.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { HostInfo } from '../../../protocol/base/contract/api.ts';
import type { StatusInfo } from '../../../protocol/base/contract/status.ts';
import { DEFAULT_PROXY_IMAGE } from '../../../protocol/base/formats/domains.ts';
import { REPO } from '../../hosts/agent.ts';
import { type Customers, failuresOf, startCustomers } from '../../hosts/apps/customers.ts';
import { copyExample, type Example } from '../../hosts/apps/examples.ts';
import { lostOrders, SHOP_APPS, untilAllReached, untilRunning, writeVersion } from '../../hosts/apps/shop.ts';
import { breakImport } from '../../hosts/apps/shop-faults.ts';
import { type Bed, ok, prepareImages, type Result, raiseBed, until, WEB_IMAGE } from '../../hosts/bed.ts';
import { containersOf, running } from '../../hosts/containers.ts';
import type { Laptop } from '../../hosts/laptop.ts';
import { prepareCaddyImage } from '../../hosts/public/images.ts';
import { startVisitors, visit } from '../../hosts/public/visitor.ts';
import { ready as hasDomains } from '../../hosts/public/world.ts';
import { run } from '../../hosts/run.ts';
import { freeName, HEAL_MS } from '../../hosts/scenario.ts';
import { countOnWire } from '../../hosts/wire.ts';
import { PACK_MS, packageOf, prepareRelease, shoalOf } from './released.ts';
import { makeLaptop, makeServer, withoutSshd } from './ssh-hosts.ts';

const ready = hasDomains.ok ? await prepareRelease() : hasDomains;
if (!ready.ok) console.warn(`left out: the upgrade by the changelog's steps, because ${ready.why}`);

const [OLD, NEW] = [shoalOf(), join(REPO, 'cli/shoal')];
/** the default of release 0.4, which a mesh of that time still has */
const FORMER_PROXY_IMAGE = 'caddy:2.11.3';
const PAGE = 'http://shop.test/health';
const REPLICAS = 3;
const POLL = { timeout: HEAL_MS, interval: 2_000 };

/** `drafts` has an anonymous volume, and 0.8 gives each replica of `files` a volume of its own. */
const notes = (more = ''): string => `
services:
  drafts:
    image: ${WEB_IMAGE}
    volumes: [/data]
    ${more}
  files:
    image: ${WEB_IMAGE}
    volumes: [uploads:/data]
    deploy: {replicas: 2}
    ${more}
volumes:
  uploads:
`;

/** Lists the addresses at which visits have failed, in the order of time and without direct repeats. */
const closedInTurn = (failed: readonly string[]): string[] =>
  failed
    .map((line) => line.split(' at '))
    .toSorted(([, a = ''], [, b = '']) => a.localeCompare(b))
    .map(([address = '']) => address)
    .filter((address, at, all) => address !== all[at - 1]);

describe.skipIf(!ready.ok || withoutSshd !== undefined)('an operator host and a worker of 0.8', () => {
  let bed: Bed;
  let laptop: Laptop;
  let shop: Example;
  let customers: Customers;
  let visitors: ReturnType<typeof startVisitors>;
  /** the tasks that ran before the upgrade */
  let before: string[];

  /** Types a command on the laptop, whose Docker is played by a host's. */
  async function typed(folder: string, program: string, ...args: string[]): Promise<Result> {
    const env = { ...laptop.env, DOCKER_HOST: `unix://${bed.host(1).dockerSocket}` };
    const result = await run(['env', '-C', folder, program, ...args], { env, timeoutMs: PACK_MS });
    const printed = args.includes('--json') ? '' : result.stderr + result.stdout;
    if (printed) console.info(`$ ${program} ${args.join(' ')}\n${printed}`);
    return result;
  }
  const shoal = (program: string, ...args: string[]) => typed(laptop.dir, program, ...args);
  const read = async <Data>(program: string, ...args: string[]): Promise<Data> =>
    JSON.parse((await shoal(program, ...args, '--json')).stdout).data;
  const troubled = async (program: string): Promise<string[]> => [
    ...new Set((await read<StatusInfo>(program, 'status')).troubles.map(({ subject }) => subject.name)),
  ];
  const deployShop = (program: string) => typed(shop.folder, program, 'deploy');

  function deployNotes(program: string, compose: string): Promise<Result> {
    const folder = join(laptop.dir, 'notes');
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, 'compose.yml'), compose);
    return typed(folder, program, 'deploy');
  }

  /** Lists the healthy tasks, each with its start, since a restart keeps the container. */
  async function tasks(): Promise<string[]> {
    const format = '{{.State.StartedAt}} {{if .State.Health}}{{.State.Health.Status}}{{else}}healthy{{end}}';
    const all = (await containersOf(bed)).filter((one) => one.running && one.task !== '');
    const lines = all.map(async ({ task, host, id }) => {
      const { stdout } = await bed.docker(host, 'inspect', '--format', format, id);
      return `${task} h${host} ${id} ${stdout.trim()}`;
    });
    return (await Promise.all(lines)).filter((line) => line.endsWith(' healthy')).toSorted();
  }

  const proxyImages = (): Promise<string[]> =>
    Promise.all(
      bed
        .hosts()
        .map(async ({ index }) =>
          ok(await bed.docker(index, 'ps', '--filter', 'label=shoal.proxy', '--format', '{{.Image}}')),
        ),
    );

  async function untilDomainAnswers(): Promise<void> {
    for (const { name, address } of bed.hosts())
      await until(`${name} serves the domain`, HEAL_MS, async () => {
        return (await visit(address, PAGE).catch(() => null))?.status === 200;
      });
  }

  /** Runs a script in each task of the notes, with the task's name as `$0`. */
  async function inNotes(script: string): Promise<string[]> {
    const all = [
      ...(await untilRunning(bed, 'notes_drafts', 1)),
      ...(await untilRunning(bed, 'notes_files', 2)),
    ];
    const answers = all.map(async ({ host, id, task }) =>
      ok(await bed.docker(host, 'exec', id, 'sh', '-c', script, task)),
    );
    return (await Promise.all(answers)).toSorted();
  }

  async function expectNotes(): Promise<void> {
    expect
      .soft(await inNotes('echo $0: $(cat /data/note)'))
      .toEqual(['notes_drafts.1', 'notes_files.1', 'notes_files.2'].map((task) => `${task}: ${task}`));
  }

  /** No order may fail during the action, and no task may start or end. */
  async function expectUndisturbed(action: () => Promise<unknown>): Promise<void> {
    expect.soft(failuresOf(await customers.during(action))).toEqual([]);
    expect.soft(await tasks()).toEqual(before);
    await expectNotes();
  }

  const ordersOnWire = () => countOnWire(bed, 'INSERT INTO orders', () => customers.during(async () => {}));

  beforeAll(async () => {
    bed = await raiseBed({ name: freeName('e2e-steps'), hosts: 2, apps: SHOP_APPS });
    await prepareImages(bed);
    await prepareCaddyImage(bed, FORMER_PROXY_IMAGE);
    laptop = await makeLaptop(join(bed.host(1).dir, '../laptop'));
    for (const host of bed.hosts()) {
      ok(await bed.docker(host.index, 'tag', FORMER_PROXY_IMAGE, DEFAULT_PROXY_IMAGE));
      await makeServer(bed, host, laptop);
      const flags = host.index === 1 ? ['--no-encrypt'] : ['--role', 'worker'];
      ok(await shoal(OLD, 'host', 'add', `ubuntu@${host.address}`, '--package', packageOf(), ...flags));
    }

    shop = copyExample(bed, 'shop');
    ok(await deployShop(OLD));
    ok(await shoal(OLD, 'domain', 'set', '--image', FORMER_PROXY_IMAGE));
    ok(await shoal(OLD, 'expose', '--detach', 'shop_web', 'http://shop.test'));
    ok(await deployNotes(OLD, notes()));
    await inNotes('echo $0 > /data/note');
    await untilDomainAnswers();
    customers = startCustomers(bed.hosts(), { everyMs: 200 });
    await untilAllReached(bed, customers, REPLICAS);

    // Both updates fail, and 0.8 pauses them.
    expect(await deployNotes(OLD, notes('command: ["false"]'))).toMatchObject({ code: 1 });
    writeVersion(shop, '2');
    breakImport(shop);
    expect(await deployShop(OLD)).toMatchObject({ code: 1, stderr: expect.stringContaining("'payments'") });
    expect(await ordersOnWire()).toBeGreaterThan(0);
    visitors = startVisitors(
      bed.hosts().map(({ address }) => address),
      PAGE,
      { pauseMs: 500, keepAlive: false, page: 'ok' },
    );
  });

  afterAll(async () => {
    await Promise.all([customers?.stop(), visitors?.stop()]);
    await bed?.down();
  });

  it('are not upgraded unasked before the request headers have been checked', async () => {
    const refusal = { code: 1, stderr: expect.stringContaining('--keep-headers') };
    expect(await shoal(NEW, 'host', 'upgrade', '--all')).toMatchObject(refusal);
  });

  it("are prepared with the command of 0.8, and the shop's paused update is overlooked", async () => {
    ok(await shoal(OLD, 'domain', 'set', '--keep-headers', 'X_Shop'));
    expect(await shoal(OLD, 'status')).toMatchObject({
      stdout: expect.stringContaining('shoal rollback notes'),
    });
    ok(await shoal(OLD, 'rollback', 'notes'));
    await expectNotes();
    expect.soft(await troubled(OLD)).toEqual(['shop_app']);
    await expect.poll(tasks, POLL).toHaveLength(10);
    before = await tasks();
  });

  it('are backed up by the new command, which refuses to deploy on them', async () => {
    ok(await shoal(NEW, 'backup'));
    const refusal = { code: 1, stderr: expect.stringContaining('shoal host upgrade') };
    expect(await deployNotes(NEW, notes())).toMatchObject(refusal);
  });

  it('keep their tasks and fail no order while they are upgraded, encrypt, and get new proxies', () =>
    expectUndisturbed(async () => {
      ok(await shoal(NEW, 'host', 'upgrade', '--all'));
      const hosts = await read<HostInfo[]>(NEW, 'host', 'ls');
      expect.soft(hosts.map(({ version }) => version)).not.toContain('0.8.0');
      await expect.poll(proxyImages, POLL).toEqual([DEFAULT_PROXY_IMAGE, DEFAULT_PROXY_IMAGE]);
      await untilDomainAnswers();
      await expect.poll(ordersOnWire, POLL).toBe(0);
      // A host refuses visitors while its proxy is replaced, so no two may do that at once (rule E16).
      const closed = closedInTurn((await visitors.stop()).failed);
      expect.soft(closed).toEqual([...new Set(closed)]);
      await expect.poll(() => troubled(NEW), POLL).toEqual(['shop_app']);
      const { risks } = await read<StatusInfo>(NEW, 'status');
      expect.soft(risks.map(({ kind }) => kind)).toContain('split-volume');
    }));

  it('restart nothing when the same notes are deployed, by the command of either release', () =>
    expectUndisturbed(async () => {
      for (const program of [OLD, NEW]) ok(await deployNotes(program, notes()));
    }));

  it("keep the good release when the shop's failed files are deployed again", () =>
    expectUndisturbed(async () => {
      expect(await deployShop(NEW)).toMatchObject({ code: 1 });
    }));

  it('replace a lost replica with the release that worked', async () => {
    const lost = (await running(bed, 'shop_app')).find(({ task }) => task === `shop_app.${REPLICAS}`)!;
    expect.soft(failuresOf(customers.orders)).toEqual([]);
    ok(await bed.docker(lost.host, 'rm', '--force', lost.id));
    await until('all replicas run the good image', HEAL_MS, async () => {
      const replicas = await running(bed, 'shop_app');
      return replicas.filter(({ image }) => image === lost.image).length === REPLICAS;
    });
    await untilAllReached(bed, customers, REPLICAS);
    before = await tasks();
  });

  it('restart nothing when the files of that release are deployed', () =>
    expectUndisturbed(async () => {
      for (const file of ['app/shop.py', 'app/migrate.py']) shop.revert(file);
      ok(await deployShop(NEW));
      expect(await troubled(NEW)).toEqual([]);
    }));

  it('take new releases, and have lost no order and no note', async () => {
    writeVersion(shop, '3');
    const orders = await customers.during(async () => {
      ok(await deployNotes(NEW, notes('environment: {VERSION: 2}')));
      ok(await deployShop(NEW));
    });
    expect.soft(failuresOf(orders)).toEqual([]);
    expect(await inNotes('echo $VERSION')).toEqual(['2', '2', '2']);
    await expectNotes();
    const later = await customers.during(async () => {});
    expect(new Set(later.map(({ receipt }) => receipt?.version))).toEqual(new Set(['3']));
    expect(await lostOrders(bed.host(1), customers.orders)).toEqual([]);
  });
});
