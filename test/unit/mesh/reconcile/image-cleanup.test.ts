/**
 * The removal of images (rule N22): the agent's cleanup with a simulated mesh, and an engine that is a map.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import type { ImageStore } from '../../../../agent/drivers/engine/docker/image-store.ts';
import { trackImageArrivals } from '../../../../agent/features/images/arrivals.ts';
import { openImageCleanup } from '../../../../agent/features/images/cleanup.ts';
import { openImageLedger } from '../../../../agent/features/images/ledger.ts';
import type { EngineImage } from '../../../../protocol/reconcile/images/removal.ts';
import {
  commandOk,
  deploy,
  heal,
  type Mesh,
  runFor,
  serviceSpec,
  split,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { hostOf, readyMesh } from '../scenario.ts';

const MINUTE = 60_000;
const GB = 1024 ** 3;
let folder: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'shoal-images-'));
  vi.useFakeTimers({ toFake: ['Date', 'performance'] });
});
afterEach(() => {
  vi.useRealTimers();
  rmSync(folder, { recursive: true });
});

/** Starts the cleanup of the mesh's first host. An image's id is its first name. */
function hostIn(mesh: Mesh, stored = new Map<string, EngineImage>()) {
  const list = vi.fn(async () => structuredClone([...stored.values()]));
  const store: ImageStore = {
    list,
    find: async (name) => [...stored.values()].find(({ id, names }) => [id, ...names].includes(name)) ?? null,
    tag: () => expect.unreachable(),
    remove: async ({ id }) => void stored.delete(id),
  };
  const log = () => undefined;
  const ledger = openImageLedger(join(folder, 'images.json'), log);
  const cleanup = openImageCleanup(store, ledger, (query) => query(stateOf(hostOf(mesh, 1))), log);
  const arrivals = trackImageArrivals(store, ledger, cleanup.review);
  const put = (name: string) => stored.set(name, { id: name, names: [name], bytes: 1, hasContainer: false });
  const bring = (name: string, origin: 'pulled' | 'built') =>
    arrivals.watch(name, origin, async () => void put(name));
  return {
    ...{ stored, cleanup, arrivals, put, bring, asked: list },
    async release(Image: string, origin: 'pulled' | 'built' = 'pulled') {
      await bring(Image, origin);
      const Labels: Record<string, string> = origin === 'built' ? { 'shoal.built': Image } : {};
      deploy(
        mesh,
        hostOf(mesh, 1),
        serviceSpec('web', 0, { TaskTemplate: { ContainerSpec: { Image, Labels } } }),
      );
      await cleanup.look();
    },
    remove: () => commandOk(mesh, hostOf(mesh, 1), { command: 'removeServices', services: ['web'] }),
    /** Returns the images that are left after this time. */
    async after(ms: number): Promise<string[]> {
      await cleanup.look();
      vi.advanceTimersByTime(ms);
      await cleanup.look();
      return [...stored.keys()];
    },
  };
}

it('an image goes five minutes after its version has left the history, also across a restart', async () => {
  const mesh = readyMesh(1);
  const host = hostIn(mesh);
  const names = Array.from({ length: 13 }, (_, at) => `web:${at}`);
  for (const name of names) await host.release(name);
  expect(await host.after(4 * MINUTE)).toEqual(names);
  const again = hostIn(mesh, host.stored);
  expect(await again.after(2 * MINUTE)).toEqual(names.slice(2));
  again.remove();
  expect(await again.after(6 * MINUTE)).toEqual([]);
});

it('an idle host asks its engine nothing', async () => {
  const host = hostIn(readyMesh(1));
  for (const name of ['web:1', 'web:2']) await host.release(name);
  host.asked.mockClear();
  await host.after(600 * MINUTE);
  expect(host.asked).not.toHaveBeenCalled();
});

it("a user's image, a user's tag and a container keep an image", async () => {
  const host = hostIn(readyMesh(1));
  host.put('loaded:1');
  for (const name of ['loaded:1', 'tagged:1', 'used:1', 'free:1']) await host.release(name);
  host.stored.get('tagged:1')!.names.push('mine:1');
  host.stored.get('used:1')!.hasContainer = true;
  host.remove();
  expect((await host.cleanup.prune()).images.map(({ id }) => id)).toEqual(['free:1']);
  expect(await host.after(600 * MINUTE)).toEqual(['loaded:1', 'tagged:1', 'used:1']);
  host.stored.get('used:1')!.hasContainer = false;
  expect(await host.after(6 * MINUTE)).toEqual(['loaded:1', 'tagged:1']);
});

it('an image that a deploy has sent or asked for stays for an hour', async () => {
  const host = hostIn(readyMesh(1));
  await host.release('old:1', 'built');
  host.remove();
  host.arrivals.hold('old:1');
  await host.bring('new:1', 'built');
  await host.cleanup.prune();
  expect(await host.after(59 * MINUTE)).toEqual(['old:1', 'new:1']);
  expect(await host.after(2 * MINUTE)).toEqual([]);
});

it('a host that is cut off removes nothing, and says so', async () => {
  const mesh = readyMesh(2);
  const host = hostIn(mesh);
  await host.release('web:1');
  host.remove();
  split(mesh, [hostOf(mesh, 1)], [hostOf(mesh, 2)]);
  runFor(mesh, 30_000);
  expect((await host.cleanup.prune()).faults).toEqual([
    expect.stringContaining('cannot reach any other host'),
  ]);
  expect(await host.after(60 * MINUTE)).toEqual(['web:1']);
  heal(mesh);
  runFor(mesh, 60_000);
  expect(await host.after(0)).toEqual([]);
});

it('a host that has lost its store keeps the images of its services until a prune', async () => {
  const first = hostIn(readyMesh(1));
  await first.release('web:1', 'built');
  const host = hostIn(readyMesh(1), first.stored);
  expect(await host.after(600 * MINUTE)).toEqual(['web:1']);
  expect((await host.cleanup.prune()).images).toHaveLength(1);
});

it('damaged notes remove nothing', async () => {
  const mesh = readyMesh(1);
  const first = hostIn(mesh);
  await first.bring('web:1', 'pulled');
  writeFileSync(join(folder, 'images.json'), '[{"id": "web:1"');
  expect(await hostIn(mesh, first.stored).after(600 * MINUTE)).toEqual(['web:1']);
});

it('a tight disk takes images of older versions one by one, and built ones only when it is full', async () => {
  const mesh = readyMesh(1);
  const host = hostIn(mesh);
  await host.release('built:1', 'built');
  for (const name of ['web:2', 'web:3', 'web:4', 'web:5']) await host.release(name);
  await host.bring('unused:1', 'pulled');
  const fill = (used: number, free: number) => {
    stateOf(hostOf(mesh, 1)).local.usage.disks = [{ usedBytes: used * GB, freeBytes: free * GB }];
  };
  fill(900, 100);
  expect(await host.after(0)).toHaveLength(6);
  fill(85, 15);
  expect(await host.after(0)).toEqual(['built:1', 'web:2', 'web:3', 'web:4', 'web:5']);
  expect(await host.after(11_000)).toEqual(['built:1', 'web:3', 'web:4', 'web:5']);
  expect(await host.after(11_000)).toEqual(['built:1', 'web:4', 'web:5']);
  expect(await host.after(11_000)).toEqual(['built:1', 'web:4', 'web:5']);
  fill(99, 1);
  expect(await host.after(11_000)).toEqual(['web:4', 'web:5']);
  expect(await host.after(600 * MINUTE)).toEqual(['web:4', 'web:5']);
});
