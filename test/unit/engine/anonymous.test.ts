/** Anonymous volumes are not deleted unsaid (rule D18), against stubs of Docker and of the agent. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import {
  borrowsAnonymousVolume,
  listAnonymousVolumes,
  withAnonymousVolumes,
} from '../../../agent/drivers/engine/docker/anonymous.ts';
import type { DockerApi } from '../../../agent/drivers/engine/docker/connection.ts';
import { removeContainer } from '../../../agent/drivers/engine/docker/stop.ts';
import type { ContainerPlan } from '../../../protocol/base/engine.ts';
import { answering } from '../../engine/requests.ts';

const HostConfig = { VolumesFrom: ['lender:ro'] };
const plan: ContainerPlan = {
  ...{ name: 'web.1.a', claim: 'web.1|g', image: 'web:1', labels: {}, options: { HostConfig } },
  ...{ env: [], ports: [], dns: [], dnsSearch: [], unnamed: { inherited: [], mayKeep: true } },
};

it.each([
  ['stays if it outlives updates', true, '0'],
  ['goes if it does not', false, '1'],
])("a volume of `volumes_from`, at its last container's removal, %s", async (_, isKept, v) => {
  const lender = {
    Mounts: [{ Type: 'volume', Name: 'a'.repeat(64), Destination: '/data' }],
    Config: { Labels: { 'shoal.unnamed': JSON.stringify({ '/data': isKept || null }) } },
    HostConfig: {},
  };
  const removals: unknown[] = [];
  const call = answering((request) => {
    if (request.method === 'DELETE') removals.push(request.query);
    return lender;
  });
  const connection = { call } as unknown as DockerApi;
  const { labels } = await withAnonymousVolumes(
    { connection, owner: { mesh: () => 'm', host: 'h' }, callMs: 1 },
    plan,
  );
  const borrows = borrowsAnonymousVolume({ Image: 'web', Config: { Labels: labels }, HostConfig });
  await removeContainer(connection, { id: 'id', name: plan.name, ...(borrows && { borrowsData: true }) }, 1);
  expect(removals).toEqual([{ force: '1', v }]);
});

it.each([
  [['redis-server'], 'other', true],
  [['valkey-server', '--save', '60', '1'], 'other', true],
  [['sh', '-c', 'exec redis-server --requirepass "$PASSWORD"'], 'other', true],
  [['start.sh'], 'dump.rdb', true],
  [['redis-server', '/etc/r.conf'], 'other', true],
  [['/etc/r.conf'], 'other', true],
  [['redis-server', '--dir', '/data/'], 'other', true],
  [['redis-server', '/etc/r.conf', '--save', ''], 'other', undefined],
  [['redis-server', '/etc/r.conf', '--sentinel'], 'other', undefined],
  [['redis-server', '--save', '', '--maxmemory', '1g'], 'other', undefined],
  [['sh', '-c', 'redis-server --save ""'], 'other', undefined],
  [['redis-server', '--dir', '/tmp'], 'other', undefined],
  [['--requirepass', 'secret'], 'other', true],
  [['--save', ''], 'other', undefined],
  [['redis-cli', 'monitor'], 'other', undefined],
  [['minio', 'server'], 'other', undefined],
  [['--minio-option'], 'other', undefined],
])('a volume of %j with the file %s has or gets a snapshot: %s', async (Cmd, file, hasRdb) => {
  const Env = Cmd[0]?.includes('minio') ? [] : ['REDIS_VERSION=7.4.1'];
  const Source = mkdtempSync(join(tmpdir(), 'shoal-unnamed-'));
  onTestFinished(() => rmSync(Source, { recursive: true }));
  writeFileSync(join(Source, file), 'x');
  const lookup = { connection: {} as DockerApi, owner: { mesh: () => 'm', host: 'h' }, callMs: 1 };
  const [volume] = await listAnonymousVolumes(lookup, {
    Image: 'db',
    Mounts: [{ Type: 'volume', Name: 'a'.repeat(64), Source, Destination: '/data' }],
    Config: { Labels: { 'shoal.unnamed': '{"/data":true}' }, Cmd, Env, WorkingDir: '/data' },
    HostConfig: {},
  });
  expect([volume?.holds, volume?.hasRdb]).toEqual(['files', hasRdb]);
});

it.each([
  ['stays unless the mesh gives it up', false, [], false],
  ['goes if the mesh gives it up', false, ['seeded'], true],
  ['stays if the task has written to it while it stopped', true, ['seeded'], false],
])('a volume that the image has filled %s', async (_, isKept, unneeded, isDeleted) => {
  const removals: { path: string; query?: object | undefined }[] = [];
  const connection = { call: answering((request) => void removals.push(request)) } as unknown as DockerApi;
  const unnamed = [{ path: '/app', volume: 'seeded', isKept, isSeeded: true }];
  await removeContainer(connection, { id: 'id', name: plan.name, unnamed }, 1, unneeded);
  const deletes = removals.some(({ path, query }) => path === '/volumes/seeded' || Object(query).v === '1');
  expect(deletes).toBe(isDeleted);
});

it.each([
  ['sha256:same', [{ Type: 'volume', Source: 'seeded', Target: '/var/cache' }]],
  ['sha256:other', []],
])(
  'an untouched volume of the image %s is handed over only to that very image',
  async (onlyImage, Mounts) => {
    const call = answering(() => ({ Id: 'sha256:same', Config: { Volumes: { '/var/cache': {} } } }));
    const lookup = { connection: { call } as unknown as DockerApi, owner: { mesh: () => 'm', host: 'h' } };
    const inherited = [{ path: '/var/cache', volume: 'seeded', isKept: false, onlyImage }];
    const { options, labels } = await withAnonymousVolumes(
      { ...lookup, callMs: 1 },
      { ...plan, options: {}, unnamed: { inherited, mayKeep: true } },
    );
    expect([options.HostConfig, labels['shoal.unnamed']]).toEqual([{ Mounts }, '{"/var/cache":false}']);
  },
);
