/**
 * A server that saves its data where nothing is mounted gets a volume, and only data counts as a database
 * (rules D18, D19).
 */

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { listAnonymousVolumes } from '../../../agent/drivers/engine/docker/anonymous.ts';
import { withSaveVolume } from '../../../protocol/model/volumes/persistence.ts';

const STARTS = [
  (words: string[]) => ({ Args: ['redis-server', '/etc/r.conf', ...words] }),
  (words: string[]) => ({ Command: ['valkey-server'], Args: ['/etc/r.conf', ...words] }),
  (words: string[]) => ({ Args: ['/etc/r.conf', ...words] }),
  (words: string[]) => ({ Args: ['sh', '-c', `exec redis-server /etc/r.conf "${words.join('" "')}"`] }),
];
const SAVING = [
  ['--appendonly', 'yes'],
  ['--save', '60', '1'],
  ['--save', '', '--appendonly', 'yes'],
];
const NOT_SAVING = [[], ['--appendonly', 'no'], ['--save', '']];
const volume = (Target: string, ReadOnly = false) => ({ Type: 'volume', Source: 'v', Target, ReadOnly });
const PLACES = [
  { isLost: true },
  { isLost: true, Mounts: [{ Type: 'bind', Source: '/srv/r.conf', Target: '/etc/r.conf' }] },
  { isLost: true, Mounts: [volume('/certs', true)] },
  { isLost: true, Mounts: [volume('/data')], dir: '/database' },
  { isLost: false, Mounts: [volume('/data')] },
  { isLost: false, Mounts: [volume('/srv')], dir: '/srv/queue/' },
  { isLost: false, Mounts: [{ Type: 'tmpfs', Target: '/data' }] },
];

function getsVolume(container: object): boolean {
  const spec = { Name: 'a', TaskTemplate: { ContainerSpec: { Image: 'a:1', ...container } } };
  return withSaveVolume({}, spec).HostConfig !== undefined;
}

it.each(PLACES)(
  'adds a volume exactly if a server asks for persistence and nothing is mounted for it: %j',
  (place) => {
    const { isLost, Mounts = [], dir } = place;
    for (const start of STARTS)
      for (const words of [...SAVING, ...NOT_SAVING]) {
        const command = start(dir ? [...words, '--dir', dir] : words);
        const isAdded = getsVolume({ ...command, Mounts });
        expect(isAdded, JSON.stringify(command)).toBe(isLost && SAVING.includes(words));
      }
  },
);

it('adds none for another program with such an option', () => {
  expect(getsVolume({ Args: ['train', '--save', '60', '1'] })).toBe(false);
});

it.each([
  [['.psql_history', '.bash_history'], 'nothing'],
  [['.psql_history', '18/docker/PG_VERSION'], 'files'],
  [['dump.sql'], 'files'],
])("a database's anonymous volume with %j holds %s", async (files, holds) => {
  const Source = mkdtempSync(join(tmpdir(), 'shoal-home-'));
  onTestFinished(() => rmSync(Source, { recursive: true }));
  mkdirSync(join(Source, '18/docker'), { recursive: true });
  for (const file of files) writeFileSync(join(Source, file), 'text');
  const Destination = '/var/lib/postgresql';
  const Mounts = [{ Type: 'volume', Name: 'a'.repeat(64), Source, Destination }];
  const Config = { Labels: { 'shoal.unnamed': JSON.stringify({ [Destination]: true }) } };
  expect(
    await listAnonymousVolumes({} as never, { Image: 'db', Mounts, Config, HostConfig: {} }),
  ).toMatchObject([{ holds }]);
});
