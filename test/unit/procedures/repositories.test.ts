/** The trial of new backup settings and the mesh's repository, with real agents on a fake restic. */

import { mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { type MeshManifest, readMeshManifest } from '../../../agent/data/backups/mesh-manifest.ts';
import { addBackupHold, resumeBackups } from '../../../agent/data/backups/mesh-settings.ts';
import { API_HANDLERS } from '../../../agent/serve/api/endpoints/index.ts';
import { parseAddressRange } from '../../../protocol/base/addresses/range.ts';
import { API_ROUTES } from '../../../protocol/base/contract/routes.ts';
import { BACKUP_LABEL } from '../../../protocol/base/formats/labels.ts';
import { standbyLabels } from '../../../protocol/base/formats/standby.ts';
import { loadObject } from '../../../protocol/model/objects/store.ts';
import {
  MESH_BACKUP_OBJECT_NAME,
  meshBackupKeyType,
} from '../../../protocol/model/objects/types/mesh-backup.ts';
import { giveUpCopy, recordCopyGone, writeCopy } from '../../../protocol/model/volumes/home.ts';
import { writeFailover } from '../../../protocol/model/volumes/volume-failover.ts';
import { backupInfo } from '../../../protocol/views/backups/info.ts';
import { backupPlans } from '../../../protocol/views/backups/plans.ts';
import { listProblems } from '../../../protocol/views/problems/index.ts';
import { listRisks } from '../../../protocol/views/risks/index.ts';
import { type MeshOptions, stateOf } from '../../../sim/mesh/mesh.ts';
import { ask, type Order } from './ask.ts';
import { enter } from './fakes/life.ts';
import { fakeMachine } from './fakes/machine.ts';
import { createBed, play } from './mesh.ts';

fakeMachine();

const NEVER = '0 0 29 2 *';
const KEYS = '[default]\r\naws_access_key_id = id\r\naws_secret_access_key = key-of-the-store\r\n';
const REPOSITORY = { to: 's3:store.test/mesh', password: 'root-of-everything', credentials: KEYS };
const utf16 = (text: string): Buffer => Buffer.from(`\ufeff${text}`, 'utf16le');

interface Stack {
  on?: string;
  backup?: { to?: string; schedule?: string };
  password?: Buffer;
  labels?: Record<string, string>;
  expiresMs?: number;
}

function deployOf(
  stack: string,
  { on, backup, password = utf16('häsh\r\n'), labels, expiresMs }: Stack,
): Order {
  const settings = {
    to: 's3:store.test/own',
    schedule: NEVER,
    password: `${stack}_pass`,
    credentials: `${stack}_keys`,
    ...backup,
  };
  const spec = {
    Name: `${stack}_db`,
    Labels: backup ? { [BACKUP_LABEL]: JSON.stringify([settings]) } : { ...labels },
    TaskTemplate: {
      ContainerSpec: {
        Image: 'app:1',
        Mounts: [{ Type: 'volume', Source: `${stack}_data`, Target: '/data' }],
      },
      Placement: { Constraints: on ? [`node.hostname==${on}`] : [] },
    },
    Mode: { Replicated: { Replicas: 1 } },
  };
  const files = [
    { kind: 'secret', name: settings.password, content: password.toString('base64') },
    { kind: 'secret', name: settings.credentials, content: utf16(KEYS).toString('base64') },
  ];
  return { route: 'POST /deploy', body: { stack, services: [spec], files: backup ? files : [], expiresMs } };
}

async function hosts(options: Partial<MeshOptions> = {}) {
  const root = realpathSync(mkdtempSync(join(tmpdir(), 'shoal-repositories-')));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const bed = createBed(root, { hosts: 2, range: parseAddressRange('10.200.0.0/16')!, ...options });
  await play(bed, 3_000);
  const h1 = bed.machines.get('h1')!;
  const state = stateOf(h1.host);
  async function answerTo(order: Order): Promise<string> {
    const { end, said } = ask(h1, order);
    await play(bed, 300_000, end);
    return [end(), ...said].join(': ');
  }
  /** Runs code as the agent of h1. */
  async function inside<T>(work: (member: never) => Promise<T>): Promise<T> {
    let isOver = false;
    const result = new Promise<T>((resolve) => enter(h1.life, () => resolve(work(h1.member as never))));
    void Promise.allSettled([result]).then(() => {
      isOver = true;
    });
    await play(bed, 60_000, () => isOver);
    return result;
  }
  return {
    bed,
    h1,
    state,
    answerTo,
    inside,
    async deploy(stack: string, how: Stack = {}) {
      expect(await answerTo(deployOf(stack, how))).toBe('done');
      await play(bed, 8_000);
    },
    set: (more: object = {}) =>
      answerTo({ route: 'POST /backups', body: { repository: REPOSITORY, schedule: NEVER, ...more } }),
    run: (name: string, init = false) =>
      answerTo({ route: 'POST /backups/:name/run', params: { name }, body: { init } }),
    info: (name: string) => backupInfo(state, backupPlans(state).find((plan) => plan.name === name)!),
    risk: () => listRisks(state).find(({ kind }) => kind === 'no-backup'),
    troubles: () => listProblems(state).filter(({ subject }) => subject.type === 'backup'),
    manifests: () => (bed.repository.snapshots ?? []).filter(({ tags }) => tags.includes('manifest')),
  };
}

describe('new backup settings', () => {
  it('are a problem while their secret is unreadable, and protect only after a backup', async () => {
    const { bed, deploy, run, info, risk, troubles } = await hosts();
    await deploy('shop', { backup: {}, password: Buffer.from('häsh', 'latin1') });
    expect(troubles()).toMatchObject([
      { kind: 'backup-unusable', cause: expect.stringContaining('shop_pass is not text') },
    ]);
    expect(await run('shop')).toMatch(/^failed/);
    await deploy('shop', { backup: {}, password: utf16('häsh\r\n') });
    expect([info('shop').trial?.state, troubles(), bed.repository.snapshots]).toEqual(['ok', [], []]);
    expect(risk()).toMatchObject({ subjects: ['shop_data'], fix: 'shoal backups run' });
    expect(await run('shop')).toBe('done');
    expect(risk()).toBeUndefined();
  });

  it('protect a volume after its failover, but not a new one of the same name', async () => {
    const { bed, state, deploy, run, risk } = await hosts();
    await deploy('shop', { on: 'h1', backup: {} });
    await run('shop');
    await play(bed, 2_000);
    writeFailover(state, 'shop_data', state.self);
    writeCopy(state, 'shop_data');
    expect(risk()).toBeUndefined();
    recordCopyGone(state, 'shop_data');
    giveUpCopy(state, 'shop_data', state.self);
    writeCopy(state, 'shop_data');
    expect(risk()).toMatchObject({ subjects: ['shop_data'] });
  });

  it('create a shared repository once, and never again unasked', async () => {
    const { bed, h1, deploy, run, info } = await hosts();
    let snapshots: unknown = null;
    let creations = 0;
    Object.defineProperty(bed.repository, 'snapshots', {
      get: () => snapshots,
      set(value) {
        creations++;
        snapshots = value;
      },
    });
    ask(h1, deployOf('blog', { on: 'h1', backup: {} }));
    await deploy('shop', { on: 'h2', backup: {} });
    expect([creations, info('blog').trial?.state, info('shop').trial?.state]).toEqual([1, 'ok', 'ok']);
    snapshots = null;
    await deploy('shop', { on: 'h2', backup: { schedule: '1 0 29 2 *' } });
    expect(info('shop').trial?.state).toBe('ok');
    await deploy('wiki', { backup: { to: 's3:https://store.test/own/' } });
    expect(info('wiki').error).toContain('`shoal backups run --init wiki`');
    expect(await run('shop')).toContain('no longer exists');
    expect(creations).toBe(1);
    expect([await run('shop', true), creations]).toEqual(['done', 2]);
    expect(await play(bed, 90_000, () => info('wiki').error === null)).toBe(true);
  });
});

describe("the mesh's repository", () => {
  it('holds the lasting stacks, and then the settings with the way into other repositories', async () => {
    const { bed, deploy, set, inside, manifests, answerTo, risk } = await hosts();
    await deploy('shop');
    await deploy('blog', { backup: {} });
    await deploy('preview', { expiresMs: 864_000_000 });
    expect([await set({ schedule: '* * * * *', keep: null }), manifests()]).toEqual(['done', []]);
    await play(bed, 90_000, () => manifests().length === 2);
    expect(manifests().map(({ hostname }) => hostname)).toEqual(['shop', '@mesh']);
    const saved: MeshManifest = await inside((member) =>
      readMeshManifest(member, REPOSITORY, manifests()[1]!.id),
    );
    expect(saved).toMatchObject({
      stacks: ['shop'],
      repositories: [{ name: 'blog', repository: { to: 's3:store.test/own', credentials: KEYS } }],
      backup: { keys: null, rows: [], services: [{ name: 'blog_db' }, { name: 'shop_db' }] },
    });
    expect(risk()?.subjects).not.toContain('shop_data');
    expect(await answerTo({ route: 'DELETE /backups' })).toBe('done');
    expect(risk()?.subjects).toContain('shop_data');
  });

  it('shares neither its address nor its password with a stack', async () => {
    const { deploy, set, answerTo, info } = await hosts();
    await deploy('blog', { backup: {} });
    expect(await set({ repository: { ...REPOSITORY, to: 's3:store.test/own/mesh' } })).toContain(
      'separate address',
    );
    expect(await set({ repository: { ...REPOSITORY, password: 'häsh' } })).toContain('new password');
    expect(await set()).toBe('done');
    expect(await answerTo(deployOf('shop', { backup: { to: `${REPOSITORY.to}/` } }))).toContain(
      'separate address',
    );
    await deploy('blog', { backup: {}, password: utf16(`${REPOSITORY.password}\r\n`) });
    expect(info('blog').error).toContain('password of another repository');
  });

  it('keeps the settings that are not given, and all of them if the new ones do not work', async () => {
    const { bed, set, info } = await hosts();
    await set({ keep: { last: 99 } });
    bed.repository.snapshots = null;
    expect(await set({ keep: { last: 1 } })).toMatch(/^failed: .*not changed.*--init/);
    expect([await set({ init: true }), info('@mesh').keep]).toEqual(['done', { last: 99 }]);
  });

  it('is not written during a restore, nor is that of a stack', async () => {
    const { bed, deploy, set, run, inside, manifests, troubles } = await hosts();
    await set({ schedule: '*/20 * * * * *', keep: null });
    await inside((member) =>
      addBackupHold(member, {
        addresses: [REPOSITORY.to, 's3:store.test/own'],
        answersAt: null,
        moments: [],
      }),
    );
    await deploy('blog', { backup: { schedule: '*/20 * * * * *' } });
    await play(bed, 100_000);
    expect(await run('blog')).toMatch(/^failed: backups are paused/);
    expect(manifests()).toEqual([]);
    expect(JSON.stringify(troubles())).toContain('backup-late');
    await inside((member) => resumeBackups(member, REPOSITORY.to));
    expect(await play(bed, 15_000, () => manifests().length >= 2)).toBe(true);
  });
});

it("no call to a worker, and no answer to a deployer or reader, contains the mesh's password", async () => {
  const { bed, h1, deploy, set, run, answerTo, inside, risk } = await hosts({ hosts: 3, workers: ['h3'] });
  const worker = bed.machines.get('h3')!;
  const sent = { toWorker: '', toOperators: '' };
  for (const { member } of bed.machines.values()) {
    const { call } = member.mesh;
    member.mesh.call = async (to, signal) => {
      const stream = await call(to, signal);
      const write = (message: Uint8Array) => {
        sent[to === worker.host.id ? 'toWorker' : 'toOperators'] += Buffer.from(message).toString();
        return stream.write(message);
      };
      return { ...stream, write };
    };
  }
  await deploy('shop', { on: 'h2' });
  await deploy('edge', { on: 'h3' });
  expect(await set()).toBe('done');
  expect(await run('@mesh')).toMatch(/^failed: the backup of edge failed[^;]*on the worker h3[^;]*$/);
  expect(risk()?.subjects).toEqual(['edge_data']);
  await deploy('shop', { labels: standbyLabels({ shop_data: { copies: 2, everyMs: 2_000 } }) });
  expect(await run('shop')).toBe('done');
  const restore = { route: 'POST /volumes/:volume/restore', params: { volume: 'shop_data' } } as const;
  expect(await answerTo({ ...restore, body: { as: 'copy', host: 'h3' } })).toContain('h3 is a worker');
  expect(await answerTo({ route: 'POST /stacks/:stack/drill', params: { stack: 'shop' }, body: {} })).toMatch(
    /^done/,
  );

  const params = { name: '@mesh', kind: 'secret', stack: 'shop', service: 'shop_db', host: 'h1' };
  const request = {
    host: { name: 'h1', member: h1.member },
    params,
    caller: { name: 'ci', right: 'deploy' },
    query: new URLSearchParams('keys=true'),
  };
  const routes = Object.entries(API_ROUTES).filter(
    ([route, { needs }]) => needs !== 'admin' && route.startsWith('GET') && route in API_HANDLERS,
  );
  let answers = '';
  for (const [route] of routes)
    answers += await inside(async () =>
      JSON.stringify(await Reflect.get(API_HANDLERS, route)(request)),
    ).catch(String);

  const secrets = /root-of-everything|key-of-the-store/;
  expect(sent.toOperators).toMatch(secrets);
  expect(sent.toWorker).not.toMatch(secrets);
  expect(answers).toContain(REPOSITORY.to);
  expect(answers).not.toMatch(secrets);
  expect(loadObject(stateOf(worker.host), meshBackupKeyType, MESH_BACKUP_OBJECT_NAME)).toBeNull();
});
