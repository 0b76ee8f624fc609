/** Mirrors between two agents, with real child processes and the built-in engine. */
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { refuseCall } from '../../../agent/between/calls/opening.ts';
import {
  acquireMirrorCopy,
  installMirror,
  listMirrors,
  moveMirrorTo,
  removeMirror,
} from '../../../agent/data/mirror/copies.ts';
import { MirrorUnsupported, openMirror, PauseTooLong } from '../../../agent/data/mirror/open.ts';
import { CANNOT_MIRROR_MESSAGE, serveMirror } from '../../../agent/data/mirror/serve.ts';
import { openEngine } from '../../../agent/drivers/engine/engine.ts';
import { HOST, MESH } from '../beds.ts';
import { H1, H2, hostAround } from './hosts.ts';

const dir = fs.mkdtempSync(join(tmpdir(), 'shoal-mirrors-'));
const engineOf = (name: string) => openEngine(`process:${join(dir, name)}`, { mesh: () => MESH, host: HOST });
let refusal: string | null = null;
const h2 = hostAround(engineOf('h2'), dir, H2);
const h1 = hostAround(engineOf('h1'), dir, H1, (request, stream) =>
  serveMirror(h2, request, stream, undefined, () => refusal),
);

afterAll(() => fs.rmSync(dir, { recursive: true, force: true }));

const rowsIn = (folder: string | null | undefined): string =>
  fs.readFileSync(join(folder ?? '', 'rows'), 'utf8');

async function write(volumes: string[], rows: string, host = h1): Promise<void> {
  for (const volume of volumes) fs.writeFileSync(join(await host.engine.volumeFolder(volume), 'rows'), rows);
}

it('keeps standbys of one moment for their readers, and installs the newest (rules M2, M3, M9)', async () => {
  const volumes = ['db', 'uploads'];
  expect([await listMirrors(h2), await h2.engine.volumes(['shoal-mirrors'], false)]).toEqual([[], []]);
  await write(volumes, 'first');
  const mirror = await openMirror(h1, {
    volumes,
    host: H2,
    purpose: 'standby',
    note: 'line 1',
    pauseLimitMs: 60_000,
  });
  await mirror.sync('running');
  expect(await acquireMirrorCopy(h2, 'db', 'standby')).toBeNull();
  const first = await mirror.sync('frozen');
  const db = await acquireMirrorCopy(h2, 'db', 'standby');
  await write(volumes, 'second');
  const { takenAtMs } = await mirror.sync('frozen');
  const uploads = await acquireMirrorCopy(h2, 'uploads', 'standby');
  expect([rowsIn(db?.folder), rowsIn(uploads?.folder), uploads?.takenAtMs]).toEqual([
    'first',
    'first',
    first.takenAtMs,
  ]);
  expect(await listMirrors(h2)).toMatchObject(
    volumes.map((volume) => ({ volume, takenAtMs, note: 'line 1' })),
  );

  await write(volumes, 'third');
  refusal = 'another host has taken over';
  await expect(mirror.sync('frozen')).rejects.toThrow('h2: another host has taken over');
  refusal = null;

  await write(['db'], 'former', h2);
  const installed = await installMirror(h2, 'db', 'standby');
  expect([rowsIn(await h2.engine.volumeFolder('db')), rowsIn(installed.aside)]).toEqual(['second', 'former']);
  expect([installed.takenAtMs, db?.lost.aborted, uploads?.lost.aborted]).toEqual([takenAtMs, true, false]);
  uploads?.release();
  expect(await installMirror(h2, 'uploads', 'standby', { as: 'trial', keep: true })).toMatchObject({
    aside: null,
  });
  expect(rowsIn(await h2.engine.volumeFolder('trial'))).toBe('second');
  expect(await listMirrors(h2)).toMatchObject([{ volume: 'uploads' }]);

  await removeMirror(h2, 'uploads', 'standby');
  await expect(installMirror(h2, 'uploads', 'standby')).rejects.toThrow(
    'this host has no complete copy of uploads',
  );
  expect([await listMirrors(h2), await h2.engine.volumes(['uploads'], false)]).toEqual([[], []]);
  expect(fs.readdirSync(join(await h2.engine.volumeFolder('shoal-mirrors'), 'standby'))).toEqual([]);
});

it('copies a bind mount on its own host, and calls no copy whole that is being patched', async () => {
  const folder = join(dir, 'bound');
  const options = { volumes: [folder], host: H1, purpose: 'snapshot' } as const;
  await write([folder], 'first');
  const hasty = await openMirror(h1, { ...options, pauseLimitMs: 0 });
  await hasty.sync('stopped');
  await expect(hasty.sync('frozen')).rejects.toThrow(PauseTooLong);
  expect(await acquireMirrorCopy(h1, folder, 'snapshot')).toBeNull();

  const mirror = await openMirror(h1, options);
  await mirror.sync('stopped');
  const held = await acquireMirrorCopy(h1, folder, 'snapshot');
  await write([folder], 'second');
  await expect(mirror.sync('stopped')).rejects.toThrow('is still being read');
  held?.release();
  await moveMirrorTo(h1, folder, 'snapshot', join(dir, 'taken'));
  expect([rowsIn(join(dir, 'taken')), fs.existsSync(join(dir, '.bound.shoal-snapshot'))]).toEqual([
    'first',
    false,
  ]);
});

it('neither creates nor copies a missing volume (rule M7)', async () => {
  await expect(openMirror(h1, { volumes: ['gone'], host: H2, purpose: 'move' })).rejects.toThrow(
    'volume gone is missing',
  );
  expect(await h1.engine.volumes(['gone'], false)).toEqual([]);
});

it('tells a host that cannot copy by blocks from other failures', async () => {
  const caller = hostAround(engineOf('h1'), dir, H1, (_, stream) =>
    refuseCall(stream, 'BAD_REQUEST', `h2 ${CANNOT_MIRROR_MESSAGE}`, 'no-mirror'),
  );
  await write(['db'], 'rows');
  await expect(openMirror(caller, { volumes: ['db'], host: H2, purpose: 'move' })).rejects.toThrow(
    MirrorUnsupported,
  );
});

it('deletes the files of a broken copy although the catalog cannot be written, as on a full disk', async () => {
  await write(['broken'], 'rows');
  const mirror = await openMirror(h1, { volumes: ['broken'], host: H2, purpose: 'move' });
  await mirror.sync('running');
  await mirror.close();
  const root = await h2.engine.volumeFolder('shoal-mirrors');
  fs.mkdirSync(join(root, 'catalog.json.new'));
  expect(fs.readdirSync(join(root, 'move'))).toContain('broken');
  await removeMirror(h2, 'broken', 'move').catch(() => undefined);
  fs.rmdirSync(join(root, 'catalog.json.new'));
  expect(fs.readdirSync(join(root, 'move'))).not.toContain('broken');
});
