/** The files of containers, around an engine without containers. */
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { openNullEngine } from '../../../agent/drivers/engine/none.ts';
import { withConfigsAndSecrets } from '../../../agent/drivers/files/with-files.ts';
import type { ContainerPlan, EngineConfinement, EngineEvent } from '../../../protocol/base/engine.ts';
import { packFolder } from '../../../protocol/model/files/folder.ts';

function open(configs: string, secrets: string) {
  let tell: (event: EngineEvent) => void = () => undefined;
  const start = (listener: typeof tell): void => {
    tell = listener;
  };
  const engine = withConfigsAndSecrets(
    { ...openNullEngine(), start },
    { configs, secrets: () => secrets, read: () => null },
  );
  engine.start(() => undefined);
  return { engine, tell };
}

it('the config and the secret of the last container go if it has ended while no agent ran', () => {
  const folder = mkdtempSync(join(tmpdir(), 'shoal-files-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const kind of ['configs', 'secrets']) mkdirSync(join(folder, kind, 'web.1'), { recursive: true });
  open(join(folder, 'configs'), join(folder, 'secrets')).tell({ event: 'inventory', containers: [] });
  expect(readdirSync(folder)).toEqual([]);
});

it.each<[string, EngineConfinement, unknown[]]>([
  ['/var/lib/shoal', { isSnap: true }, [expect.stringContaining('snap cannot mount /var/lib/shoal,')]],
  ['/var/snap/docker/common/shoal', { isSnap: true }, []],
  ['/var/lib/shoal', {}, []],
])('a snap is a fault if it cannot see the data folder: %s, %j', (dataDir, confinement, faults) => {
  const { engine, tell } = open(`${dataDir}/configs`, '/none');
  const info = { version: '', startId: '', os: '', arch: '', memoryBytes: 0, nanoCpus: 0 };
  tell({ event: 'up', info: { kind: 'docker', ...info, ...confinement } });
  expect(engine.faults?.()).toEqual(faults);
});

const folderWith = (mode: number) => ({
  bytes: packFolder([{ path: 'run.sh', mode, content: Uint8Array.of(1) }]),
  isFolder: true,
});
const fileWith = (text: string) => ({ bytes: Buffer.from(text), isFolder: false });

it.each([
  ['folder with a program', 'configs', folderWith(0o755), 0o444],
  ['folder without one', 'secrets', folderWith(0o644), 0o444],
  ['script', 'configs', fileWith('#!/bin/sh'), 0o700],
  ['script that may not run', 'secrets', fileWith('#!/bin/sh'), 0o600],
  ['password of mode 700', 'secrets', fileWith('password'), 0o700],
])('a sealed %s is written to %s, since memory runs no programs', (_, place, content, mode) => {
  const folder = mkdtempSync(join(tmpdir(), 'shoal-files-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const engine = withConfigsAndSecrets(
    { ...openNullEngine(), perform: () => undefined },
    { configs: join(folder, 'configs'), secrets: () => join(folder, 'secrets'), read: () => content },
  );
  const files = [{ version: '1', isSecret: true, target: '/job', uid: 0, gid: 0, mode }];
  engine.perform({
    op: 'start',
    container: { claim: '', name: 'web.1', files, options: {} } as ContainerPlan,
  });
  expect(readdirSync(folder)).toEqual([place]);
});
