// Bad releases of examples/shop, built and pushed as in CI, while customers order all the time. Each must end
// with 1 and name its cause while the good tasks serve on, and the next good one must end with 0.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { parse, stringify } from 'yaml';
import { type Customers, startCustomers } from '../../hosts/apps/customers.ts';
import { copyExample, type Example } from '../../hosts/apps/examples.ts';
import { lostOrders, SHOP_APPS, untilRunning, writeVersion } from '../../hosts/apps/shop.ts';
import * as faults from '../../hosts/apps/shop-faults.ts';
import { type Bed, ok, type Result, until } from '../../hosts/bed.ts';
import { weighContainers } from '../../hosts/cgroups.ts';
import { type Container, running } from '../../hosts/containers.ts';
import { type Registry, registryAvailable, registryOf } from '../../hosts/registry.ts';
import { type Behaviour, type Relay, relayOf } from '../../hosts/registry-relay.ts';
import {
  deploy as deployText,
  HEAL_MS,
  live,
  mesh,
  servicesAt,
  untilAllAlive,
} from '../../hosts/scenario.ts';

const ready = await registryAvailable();
if (!ready.ok) console.warn(`left out: bad releases of the shop, because ${ready.why}`);

const REPLICAS = 2;

let bed: Bed;
let shop: Example;
let registry: Registry;
let relay: Relay;
let customers: Customers;
let releases = 1;
/** the containers of the last good release */
let good: Container[] = [];

interface Release {
  /** changes the code before it is built */
  edit?(shop: Example): void;
  /** the tag that the files name; only `live` is ever pushed */
  tag?: string;
  architecture?: string;
  /** shortens the time in which the app's health check may fail */
  startPeriod?: string;
  registry?: Behaviour;
}

/** `cause` matches only what the application, the registry or this test has said. */
type Row = [name: string, release: Release, cause: RegExp];

const LATE_CRASH: Row = [
  'a crash after 8 s',
  { edit: (shop) => faults.crashAfter(shop, 8) },
  /the licence has expired/,
];
/**
 * Swarm has no order of services. The docker command itself asks for a tag, and goes on if it gets no answer.
 */
const BY_SHOAL: Row[] = [
  ['an image for another processor', { architecture: 's390x' }, /s390x/],
  ['a registry that is too slow', { registry: { delayMs: 20_000 } }, /shop:live/],
  ['a refusing registry', { registry: { status: 429 } }, /127\.0\.0\.1:5010.*(429|too ?many)/i],
  ['a missing image', { tag: 'typo' }, /shop:typo/],
  ['a failing migration', { edit: faults.breakMigration }, /"baskets" does not exist/],
  ['an app that is never healthy', { edit: faults.breakHealth, startPeriod: '10s' }, /\b503\b/],
  LATE_CRASH,
];
const BY_DOCKER: Row[] = [
  ['a missing image', { tag: 'typo' }, /shop:typo/],
  ['a crash at once', { edit: faults.breakImport }, /No module named 'payments'/],
  LATE_CRASH,
];

/**
 * Returns a script that loads an image for another processor. Docker 20.10 ignores the platform of an import.
 */
function foreignImage(image: string, architecture: string): string {
  const rootfs = { type: 'layers', diff_ids: ['sha256:LAYER'] };
  // Without a history, the registry answers the next push of the containerd store with 400.
  const config = { os: 'linux', architecture, rootfs, history: [{ created_by: 'test' }] };
  const manifest = [{ Config: 'config.json', RepoTags: [image], Layers: ['layer.tar'] }];
  return `tar -cf layer.tar app
echo '${JSON.stringify(config)}' | sed "s/LAYER/$(sha256sum layer.tar | cut -c-64)/" >config.json
echo '${JSON.stringify(manifest)}' >manifest.json
tar -c layer.tar config.json manifest.json | docker load`;
}

/** Pushes the next version under the tag `live`, and returns that version. */
async function publish({ edit, architecture }: Release): Promise<string> {
  const [version, image] = [`${++releases}`, `${registry.address}/shop:live`];
  writeVersion(shop, version);
  edit?.(shop);
  const make = architecture ? foreignImage(image, architecture) : `docker build --quiet --tag ${image} app`;
  ok(await shop.run('sh', '-ec', `${make}; docker push --quiet ${image}`));
  return version;
}

/**
 * Lets the compose file name the registry's image. `stack.yml` gets the app alone, in the format of
 * `docker stack`.
 */
function writeFiles({ tag = 'live', startPeriod }: Release): void {
  shop.revert('compose.yml');
  shop.edit('compose.yml', /build: \.\/app/g, `image: ${relay.address}/shop:${tag}`);
  shop.edit('compose.yml', 'replicas: 3', `replicas: ${REPLICAS}`);
  if (startPeriod) shop.edit('compose.yml', /(timeout: 10s\s+start_period:) 30s/, `$1 ${startPeriod}`);
  const { services, secrets } = parse(readFileSync(join(shop.folder, 'compose.yml'), 'utf8'));
  const app = { ...services.app, depends_on: undefined };
  writeFileSync(join(shop.folder, 'stack.yml'), stringify({ version: '3.8', services: { app }, secrets }));
}

const COMMANDS = {
  'shoal deploy': 'shoal deploy --timeout 5m',
  'docker stack deploy':
    'DOCKER_HOST=unix://$SHOAL_SOCKET docker stack deploy --detach=false -c stack.yml shop',
};
type Command = keyof typeof COMMANDS;

async function deploy(command: Command, release: Release): Promise<Result & { version: string }> {
  const version = await publish(release);
  writeFiles(release);
  relay.behave(release.registry ?? {});
  return { ...(await shop.run('sh', '-c', COMMANDS[command])), version };
}

/** Deploys a good release. All orders that are sent after the command's end must be answered by it. */
async function expectGood(command: Command, release: Release = {}): Promise<void> {
  const { code, stderr, version } = await deploy(command, release);
  expect(code, stderr).toBe(0);
  const after = await customers.during(async () => {});
  expect(new Set(after.map(({ receipt, failure }) => receipt?.version ?? failure))).toEqual(
    new Set([version]),
  );
  good = await untilRunning(bed, 'shop_app', REPLICAS);
}

async function expectBad(command: Command, release: Release, cause: RegExp): Promise<void> {
  const { code, stderr } = await deploy(command, release);
  // The cause comes last, except for the fixes.
  const lastLines = stderr.split('\nfix:')[0]!.trim().split('\n').slice(-3).join(' ');
  console.log(`${command} ended with ${code}: ${lastLines}`);
  expect.soft([code, lastLines]).toEqual([1, expect.stringMatching(cause)]);
  expect.soft(await running(bed, 'shop_app')).toEqual(expect.arrayContaining(good));
}

describe.skipIf(!ready.ok)('the shop', () => {
  beforeAll(async () => {
    // The agents watch new tasks for as long as those of users do.
    vi.stubEnv('SHOAL_MONITOR', '');
    bed = await mesh('long-bad-releases', 2, { apps: SHOP_APPS });
    weighContainers(bed.name, 16);
    registry = registryOf(bed, 5009);
    relay = relayOf(bed, registry, 5010);
    await registry.start();
    await relay.start();
    shop = copyExample(bed, 'shop');
    ok(await deploy('shoal deploy', {}));
    good = await untilRunning(bed, 'shop_app', REPLICAS);
    customers = startCustomers(bed.hosts(), { everyMs: 200 });
  });
  afterEach(async () => expect(await lostOrders(bed.host(1), customers.orders)).toEqual([]));
  afterAll(async () => {
    await customers?.stop();
    await bed?.down();
  });

  describe.each<[Command, Row[]]>([
    ['shoal deploy', BY_SHOAL],
    ['docker stack deploy', BY_DOCKER],
  ])('by %s', (command, rows) => {
    it.for(rows)('outlasts %s', ([, release, cause]) => expectBad(command, release, cause));

    it('then gets a good release from a slow registry, and only crashes have failed orders', async () => {
      await expectGood(command, { registry: { delayMs: 300 } });
      expect(await faults.failuresBesideCrashes(bed.host(1), customers.orders)).toEqual([]);
    });
  });
});

/** Only the release `good` starts. With `pause`, a failed release is not undone. */
const siteFile = (release: string): string => `
services:
  web:
    image: shoal/busybox:test
    environment: {RELEASE: ${release}}
    labels: {release: ${release}}
    command: [sh, -c, '[ $$RELEASE = good ] || exit 1; mkdir -p /www; echo $$RELEASE > /www/index.html; exec httpd -f -p 80 -h /www']
    ports: ["8080:80"]
    stop_grace_period: 1s
    x-shoal: {check: /}
    deploy: {replicas: 2, update_config: {failure_action: pause}}
`;

describe.skipIf(!ready.ok)('a site after two failed releases that stay', () => {
  let site: Bed;
  const shoal = (...words: string[]) => site.shoal(live(site)[0]!.index, ...words);

  async function frontPage(): Promise<string> {
    const options = { headers: { connection: 'close' }, signal: AbortSignal.timeout(5_000) };
    const answer = await fetch(`http://${live(site)[0]!.address}:8080/`, options);
    return answer.text();
  }

  async function untilServed(replicas: number): Promise<Container[]> {
    const found = await until(`${replicas} good containers run`, HEAL_MS, async () => {
      const sound = (await running(site, 'site_web')).filter(({ labels }) => labels['release'] === 'good');
      return sound.length === replicas ? sound : undefined;
    });
    await until(
      'the good release answers',
      HEAL_MS,
      async () => (await frontPage().catch(String)) === 'good\n',
    );
    return found;
  }

  beforeAll(async () => {
    vi.stubEnv('SHOAL_MONITOR', '');
    site = await mesh('long-failed-release', 2);
    await deployText(site, 1, 'site', siteFile('good'));
    for (const release of ['bad', 'worse']) {
      await expect(deployText(site, 1, 'site', siteFile(release))).rejects.toThrow('shoal rollback site');
      await until(
        'the update has stopped',
        HEAL_MS,
        async () => (await servicesAt(site.host(1)))[0]?.update === 'paused',
      );
    }
  });
  afterAll(() => site?.down());

  it('serves again after a crash, and after a power cut', async () => {
    for (const { host, id } of await untilServed(2)) ok(await site.docker(host, 'kill', id));
    await untilServed(2);
    await Promise.all(site.hosts().map(({ index }) => site.kill(index)));
    await Promise.all(site.hosts().map(({ index }) => site.raise(index)));
    await untilAllAlive(site);
    await untilServed(2);
    await until('a problem names the rollback', HEAL_MS, async () =>
      (await shoal('status', '--json')).stdout.includes('shoal rollback'),
    );
  });

  it('runs a one-off command in the new version, and says so', async () => {
    const { stdout, stderr } = await shoal('run', 'site_web', '--', 'env');
    expect(stdout, stderr).toContain('RELEASE=worse');
    expect(stderr).toContain('whose update has failed');
  });

  it('adds replicas of the good release, and replaces those of a lost host', async () => {
    ok(await shoal('scale', '-d', 'site_web=3'));
    const { host } = (await untilServed(3))[0]!;
    await site.kill(host);
    await untilServed(3);
    await site.raise(host);
    await untilAllAlive(site);
  });

  it('returns to the good release by one rollback', async () => {
    ok(await shoal('rollback', 'site'));
    await untilServed(3);
    const { stdout } = await shoal('history', 'site_web', '--json');
    const failed = { verdict: 'failed', updateFailure: expect.any(String) };
    expect(JSON.parse(stdout).data).toMatchObject([
      { number: 4, returnsTo: 1, verdict: 'worked' },
      failed,
      failed,
      { number: 1, verdict: 'worked' },
    ]);
  });
});
