// Bad releases of examples/shop, built and pushed as in CI, while customers order all the time. Each must end with 1 and
// name its cause, and the next good one with 0.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { parse, stringify } from 'yaml';
import { type Customers, failuresOf, startCustomers } from '../../hosts/apps/customers.ts';
import { copyExample, type Example } from '../../hosts/apps/examples.ts';
import { lostOrders, SHOP_APPS, untilRunning, writeVersion } from '../../hosts/apps/shop.ts';
import * as faults from '../../hosts/apps/shop-faults.ts';
import { type Bed, ok, type Result } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { type Registry, registryAvailable, registryOf } from '../../hosts/registry.ts';
import { type Behaviour, type Relay, relayOf } from '../../hosts/registry-relay.ts';
import { mesh } from '../../hosts/scenario.ts';

const ready = await registryAvailable();
if (!ready.ok) console.warn(`left out: bad releases of the shop, because ${ready.why}`);

let bed: Bed;
let shop: Example;
let registry: Registry;
let relay: Relay;
let customers: Customers;
let releases = 1;

interface Release {
  /** changes the code before it is built */
  edit?(shop: Example): void;
  /** the tag that the files name; only `live` is ever pushed */
  tag?: string;
  architecture?: string;
  registry?: Behaviour;
}

type Row = [name: string, release: Release, cause: RegExp];

const OF_SWARM_TOO: Row[] = [
  ['a crash at once', { edit: faults.breakImport }, /exited with code 1.*No module named 'payments'/],
  ['a crash after 8 s', { edit: (shop) => faults.crashAfter(shop, 8) }, /the licence has expired/],
  ['an app that is never healthy', { edit: faults.breakHealth }, /unhealthy.*503/],
  ['a missing image', { tag: 'typo' }, /shop:typo.*(not found|manifest unknown|no such)/i],
];
/** Swarm has no order of services. The docker command itself asks for a tag, and goes on if it gets no answer. */
const OF_SHOAL: Row[] = [
  ['a failing migration', { edit: faults.breakMigration }, /shop_migrate.*"baskets" does not exist/],
  ['an image for another processor', { architecture: 's390x' }, /s390x.*processor/],
  ['a registry that is too slow', { registry: { delayMs: 20_000 } }, /no digest.*shop:live.*--pull missing/],
  ['a refusing registry', { registry: { status: 429 } }, /127\.0\.0\.1:5010.*(429|too ?many)/i],
];

/** Returns a script that loads an image for another processor. Docker 20.10 ignores the platform of an import. */
function foreignImage(image: string, architecture: string): string {
  const config = { os: 'linux', architecture, rootfs: { type: 'layers', diff_ids: ['sha256:LAYER'] } };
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

/** Lets the compose file name the registry's image. `stack.yml` gets the app alone, in the format of `docker stack`. */
function writeFiles(tag = 'live'): void {
  shop.revert('compose.yml');
  shop.edit('compose.yml', /build: \.\/app/g, `image: ${relay.address}/shop:${tag}`);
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
  writeFiles(release.tag);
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
}

async function expectBad(command: Command, release: Release, cause: RegExp): Promise<void> {
  const former = await untilRunning(bed, 'shop_app', 3);
  const { code, stderr } = await deploy(command, release);
  const lastLines = stderr.trim().split('\n').slice(-3).join(' ');
  console.log(`${command} ended with ${code}: ${lastLines}`);
  expect.soft([code, lastLines]).toEqual([1, expect.stringMatching(cause)]);
  expect.soft(await running(bed, 'shop_app')).toEqual(expect.arrayContaining(former));
}

describe.skipIf(!ready.ok)('the shop', () => {
  beforeAll(async () => {
    // The agents watch new tasks for as long as those of users do.
    vi.stubEnv('SHOAL_MONITOR', '');
    bed = await mesh('long-bad-releases', 2, { apps: SHOP_APPS });
    registry = registryOf(bed, 5009);
    relay = relayOf(bed, registry, 5010);
    await registry.start();
    await relay.start();
    shop = copyExample(bed, 'shop');
    ok(await deploy('shoal deploy', {}));
    customers = startCustomers(bed.hosts(), { everyMs: 100 });
  });
  afterEach(async () => expect(await lostOrders(bed.host(1), customers.orders)).toEqual([]));
  afterAll(async () => {
    await customers?.stop();
    await bed?.down();
  });

  it('gets its new release from a slow registry', async () => {
    const orders = await customers.during(() => expectGood('shoal deploy', { registry: { delayMs: 300 } }));
    expect(failuresOf(orders)).toEqual([]);
  });

  describe.each<[Command, Row[]]>([
    ['shoal deploy', [...OF_SHOAL, ...OF_SWARM_TOO]],
    ['docker stack deploy', OF_SWARM_TOO],
  ])('by %s', (command, rows) => {
    it.for(rows)('outlasts %s', async ([, release, cause]) => {
      const orders = await customers.during(async () => {
        await expectBad(command, release, cause);
        await expectGood(command);
      });
      console.log(`${failuresOf(orders).length} of ${orders.length} orders failed`);
      expect(await faults.failuresBesideCrashes(bed.host(1), orders)).toEqual([]);
    });
  });
});
