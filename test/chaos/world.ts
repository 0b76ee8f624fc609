// Four hosts in one mesh, with a registry, a name server, a store for backups and a receiver of alerts around
// them.

import { cpSync, existsSync } from 'node:fs';
import { rename } from 'node:fs/promises';
import { join } from 'node:path';
import { type App, APPS as RECIPES } from '../hosts/apps/recipes.ts';
import { startS3 } from '../hosts/backup-servers.ts';
import { type Bed, type Host, ok, raiseBed } from '../hosts/bed.ts';
import { weighContainers } from '../hosts/cgroups.ts';
import { formMesh, tell } from '../hosts/mesh.ts';
import { BIND_TOOLS, type Bind, startBind } from '../hosts/public/bind.ts';
import { outsideOf } from '../hosts/public/dns.ts';
import { addZone } from '../hosts/public/first-address.ts';
import { CADDY_IMAGE, prepareCaddyImage } from '../hosts/public/images.ts';
import { type Registry, registryOf } from '../hosts/registry.ts';
import { prepareResticImage } from '../hosts/restic.ts';
import { freeName, untilAllAlive } from '../hosts/scenario.ts';
import { setUp } from '../hosts/setup.ts';
import { HOME_LINE } from '../hosts/sites/sites.ts';
import { BEDS_DIR } from '../hosts/state.ts';
import { prepareRelease, treeOf } from '../long/upgrade/released.ts';
import { type Receiver, startReceiver } from '../receivers.ts';
import { emptyHistory, type History } from './history.ts';

const APPS = ['nginx', 'python', 'postgres'] as const;
const tagOf = (app: App): string => RECIPES[app].tags[0]!;
/** The hosts whose volumes lie on a disk of their own, which can fill up. */
export const ON_XFS = [1, 2, 3];

export interface Setting {
  /** the agents begin as those of release 0.8 */
  isOlder: boolean;
  /** The hosts behind a home router. Absent: the mesh has no sites. */
  home?: number[] | undefined;
}

export interface World extends Pick<Setting, 'home'> {
  bed: Bed;
  registry: Registry;
  bind: Bind;
  store: Awaited<ReturnType<typeof startS3>>;
  receiver: Receiver;
  history: History;
  /** where the run keeps its files */
  folder: string;
  /** names of the hosts whose agents are still those of release 0.8 */
  older: Set<string>;
  /** the facts of the last look */
  facts: Record<string, string>;
}

export const hostNamed = ({ bed }: World, name: string): Host => bed.host(Number(name.slice(1)));

export const launchOf = (isOlder: boolean) => (isOlder ? { tree: treeOf() } : {});

/** Puts all images into the registry, as users have them. So a host that has pruned one can pull it. */
async function publishImages(bed: Bed, { address, store }: Registry): Promise<void> {
  const docker = async (...words: string[]): Promise<string> => ok(await bed.docker(1, ...words));
  const push = async (name: string, image = name): Promise<void> => {
    await docker('tag', image, `${address}/${name}`);
    await docker('push', `${address}/${name}`);
  };
  // To compress the large images takes most of a minute, so their store is made once per machine.
  const ids = await docker('inspect', '--format', '{{slice .Id 7 15}}', ...APPS.map(tagOf));
  const kept = join(BEDS_DIR, `.registry-${ids.replaceAll('\n', '')}`);
  if (existsSync(kept)) cpSync(kept, store, { recursive: true });
  else {
    await Promise.all(APPS.map((app) => push(app, tagOf(app))));
    cpSync(store, `${store}-copy`, { recursive: true });
    // Another run may have been faster.
    await rename(`${store}-copy`, kept).catch(() => undefined);
  }
  await Promise.all([prepareCaddyImage(bed), prepareResticImage(bed)]);
  await Promise.all([
    push('caddy', CADDY_IMAGE).then(() => push('caddy:next', CADDY_IMAGE)),
    push('restic', await docker('images', '--quiet', 'restic/restic')),
  ]);
}

/** Raises the world for as long as `use` runs. */
export async function withWorld<T>(
  folder: string,
  { isOlder, home }: Setting,
  use: (world: World) => Promise<T>,
): Promise<T> {
  for (const ready of [
    await setUp(console.warn, ['docker-registry', ...BIND_TOOLS]),
    ...(isOlder ? [await prepareRelease()] : []),
  ])
    if (!ready.ok) throw new Error(ready.why);
  await using stack = new AsyncDisposableStack();
  const sites = home && { home, line: HOME_LINE, decoy: true };
  const bed = await raiseBed({ name: freeName('chaos'), hosts: 4, apps: APPS, xfs: ON_XFS, sites });
  stack.defer(() => bed.down());
  weighContainers(bed.name, 8);
  const receiver = await startReceiver(outsideOf(bed));
  stack.defer(() => receiver.close());
  const bind = await startBind(bed.host(1).dir, outsideOf(bed), 53, 'test');
  stack.defer(() => bind.close());
  const registry = registryOf(bed, 5000);
  const older = new Set(isOlder ? bed.hosts().map(({ name }) => name) : []);
  const world = {
    bed,
    registry,
    bind,
    receiver,
    folder,
    older,
    home,
    store: await startS3(bed),
    history: emptyHistory(),
    facts: {},
  };
  stack.defer(() => world.store.close());
  await registry.start();
  await publishImages(bed, registry);
  await Promise.all(bed.hosts().map(({ index }) => bed.startAgent(index, launchOf(isOlder))));
  await formMesh(bed, { isEncrypted: true });
  await untilAllAlive(bed);
  await tell(bed.host(1), 'domains', 'set', '--image', `${registry.address}/caddy`);
  await tell(bed.host(1), 'notify', 'add', '--kind', 'webhook', `${receiver.url}/alerts`);
  await addZone(bed, bind, 'test', '--private');
  return await use(world);
}
