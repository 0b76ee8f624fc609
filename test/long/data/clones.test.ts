// Clones and drills of a real PostgreSQL: on an operator host with Docker 20.10, and on a worker with a
// current one.
import { once } from 'node:events';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { DrillResult } from '../../../protocol/base/contract/clones.ts';
import { type Bed, BUSYBOX_IMAGE, ok, until } from '../../hosts/bed.ts';
import { type Container, running } from '../../hosts/containers.ts';
import { tell } from '../../hosts/mesh.ts';
import { run } from '../../hosts/run.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { dataOf, failureOf, problemsAt, volumeAt, volumesAt } from './answers.ts';
import { postgresFile, postgresOn, SUMS_AGREE } from './postgres.ts';
import { meshWithWorker } from './worker-mesh.ts';

const WAIT_MS = 150_000;
const HOST_PORT = 8_123;
const CHECK = `psql -U postgres -tAc "${SUMS_AGREE.replaceAll('\n', ' ')}" | grep -x t`;

describe.skipIf(!available().ok)('clones and drills', { timeout: 2 * WAIT_MS }, () => {
  let bed: Bed;
  let uploads: string;
  /** Stands for the mail server of the shop. It listens on the machine's end of the hosts' network. */
  const mail = createServer((socket) =>
    socket
      .on('error', () => undefined)
      .on('data', (bytes) => {
        mails.push(String(bytes).trim());
        // An earlier end could make nc exit before it has sent anything.
        socket.end();
      }),
  );
  const mails: string[] = [];
  let mailAt: string;

  const cli = (...words: string[]) => scene.cli(bed.host(1), ...words);
  const must = (...words: string[]) => tell(bed.host(1), ...words);
  const failure = (...words: string[]) => failureOf(bed.host(1), ...words);
  const on = (index: number) => ({ placement: { constraints: [`node.hostname==${bed.host(index).name}`] } });
  const only = async (service: string): Promise<Container> => (await running(bed, service))[0]!;
  const inside = ({ host, id }: Container, script: string) =>
    bed.docker(host, 'exec', id, 'sh', '-c', script);
  const addressOf = async ({ host, id }: Container): Promise<string> =>
    ok(await bed.docker(host, 'inspect', '-f', '{{.NetworkSettings.Networks.shoal.IPAddress}}', id));
  const leftovers = async (): Promise<string[]> => {
    const lists = [1, 2].flatMap((index) => [
      bed.docker(index, 'volume', 'ls', '-q'),
      bed.docker(index, 'ps', '-a', '--format', '{{.Names}}'),
    ]);
    const texts = [
      ...(await Promise.all(lists)).map((one) => ok(one)),
      ...(await volumesAt(bed.host(1))).map(({ name }) => name),
      ...(await scene.servicesAt(bed.host(1))).map(({ name }) => name),
    ];
    return texts.flatMap((text) => text.match(/drill-\S+/g) ?? []);
  };

  /** Each app sends a mail in its first moment and in its last one. */
  function file(drill: object = {}, hasStandby = false): string {
    const send = (word: string) => `echo ${word} $$(cat /uploads/owner) | nc -w 3 ${mailAt}`;
    const app = (index: number, more: object) => ({
      image: BUSYBOX_IMAGE,
      command: [
        'sh',
        '-c',
        `trap '${send('stop')}; exit' TERM; ${send('start')}; httpd -p 8000 -h /etc; sleep 1d & wait`,
      ],
      'x-shoal': { check: '8000/hostname' },
      deploy: on(index),
      ...more,
    });
    const backup = { to: join(bed.host(1).dir, 'share'), schedule: '0 0 29 2 *', password: 'pass' };
    const whole = JSON.parse(
      postgresFile({
        service: hasStandby ? {} : { deploy: on(2) },
        volume: { name: 'orders', ...(hasStandby && { 'x-shoal': { copies: 1, every: '5s' } }) },
        top: {
          secrets: { pass: { content: 'hush' } },
          'x-shoal': { backup, drill: { check: { db: CHECK }, ...drill } },
        },
      }),
    );
    whole.services.app = app(1, { volumes: [`${uploads}:/uploads`] });
    whole.services.beside = app(2, { volumes: ['/uploads'], tmpfs: ['/tmp'] });
    return JSON.stringify(whole);
  }

  /** Returns the names of the targets that the service's task can connect to. */
  async function reached(service: string): Promise<string[]> {
    const task = await only(service);
    const [own, other] = [bed.host(task.host).address, bed.host(3 - task.host).address];
    const targets = {
      mail: mailAt,
      host: `${own} ${HOST_PORT}`,
      bridge: `${(await addressOf(task)).replace(/\d+$/, '1')} ${HOST_PORT}`,
      otherHost: `${other} ${HOST_PORT}`,
      published: `${own} 5432`,
      otherPublished: `${other} 5432`,
      original: `${await addressOf(await only('pg_db'))} 5432`,
      db: 'db 5432',
    };
    const tries = Object.entries(targets).map(
      ([name, at]) => `(nc -w 3 ${at} </dev/null >/dev/null && echo ${name}) &`,
    );
    return (await inside(task, `${tries.join(' ')} wait`)).stdout.trim().split('\n').sort();
  }

  beforeAll(async () => {
    bed = await meshWithWorker('clones', { apps: ['postgres'], oldDocker: [1] });
    const machine = bed.host(1).address.replace(/\d+$/, '254');
    await once(mail.listen(0, machine), 'listening');
    mailAt = `${machine} ${(mail.address() as AddressInfo).port}`;
    uploads = join(bed.host(1).dir, 'uploads');
    for (const folder of [uploads, join(bed.host(1).dir, 'share')]) mkdirSync(folder);
    writeFileSync(join(uploads, 'owner'), 'shop');
    for (const index of [1, 2])
      ok(
        await bed.docker(
          index,
          'run',
          '-d',
          '--network=host',
          BUSYBOX_IMAGE,
          'httpd',
          '-f',
          '-p',
          String(HOST_PORT),
        ),
      );
    await postgresOn(bed).deploy(file({ empty: ['beside:/uploads'] }));
  }, 2 * WAIT_MS);

  afterAll(async () => {
    mail.close();
    await bed?.down();
  });

  it('a clone has all rows up to its start, and changes none of the original', async () => {
    const [pg, staging] = [postgresOn(bed), postgresOn(bed, 'staging')];
    ok(await inside(await only('pg_beside'), 'echo unnamed >/uploads/owner'));
    await until('the original has sent its mails', WAIT_MS, async () => mails.length === 2);
    const load = pg.load({ rate: 20 });
    await load.more();
    const rows = [...load.rows];
    const made = await cli('clone', 'pg', 'staging');
    await load.more().finally(load.stop);
    expect(made.code, made.err).toBe(0);
    await staging.check(rows);
    await staging.sql('truncate ledger');
    expect(ok(await inside(await only('staging_app'), 'cat /uploads/owner; rm /uploads/owner'))).toBe('shop');
    expect(ok(await inside(await only('staging_beside'), 'cat /uploads/owner'))).toBe('unnamed');
    await pg.check(load.rows);
    expect([readdirSync(uploads), readFileSync(join(uploads, 'owner'), 'utf8')]).toEqual([['owner'], 'shop']);
  });

  it('a clone reaches only itself, on both hosts', async () => {
    for (const name of ['app', 'beside']) expect(await reached(`staging_${name}`)).toEqual(['db']);
    expect(mails).toHaveLength(2);
    for (const name of ['app', 'beside']) expect(await reached(`pg_${name}`)).toHaveLength(8);
    const [app, db] = [await only('staging_app'), await addressOf(await only('staging_db'))];
    for (const name of ['pg_db', 'db.pg']) ok(await inside(app, `nc -w 3 ${name} 5432 </dev/null`), name);
    expect((await inside(await only('pg_app'), `nc -w 2 ${db} 5432 </dev/null`)).code).not.toBe(0);
    for (const index of [1, 2])
      ok(await bed.exec(index, ['busybox', 'nc', '-w', '3', db, '5432'], { input: '' }));
    expect(await must('dns', 'db', '--json')).toContain(await addressOf(await only('pg_db')));
    expect(await must('dns', 'db.staging', '--json')).toContain(db);
  });

  it('no deploy, update or removal lifts the isolation', async () => {
    await expect(scene.deploy(bed, 1, 'staging', file())).rejects.toThrow(/ended with 1.*staging/);
    const docker = (...words: string[]) =>
      run([
        'docker',
        '-H',
        `unix://${bed.host(1).shoalSocket}`,
        'service',
        'update',
        '-d',
        ...words,
        'staging_app',
      ]);
    for (const words of [
      ['--publish-add', '81:80'],
      ['--container-label-rm', 'shoal.clone'],
      ['--mount-add', `type=bind,src=${uploads},dst=/x`],
    ])
      expect((await docker(...words)).code).toBe(1);
    ok(await docker('--env-add', 'A=1'));
    await must('update', 'staging_app', '--env-add', 'B=1');
    expect(await reached('staging_app')).toEqual(['db']);
    const sent = await cli('run', 'staging_app', 'sh', '-c', `echo run | nc -w 2 ${mailAt}`);
    expect(sent).toMatchObject({ code: 1, err: expect.stringContaining('refused') });
    await must('rm', '--stack', 'staging');
    await until(
      'the clone has stopped',
      WAIT_MS,
      async () => (await running(bed, 'staging_beside')).length === 0,
    );
    expect(mails).toHaveLength(2);
    expect((await failure('clone', 'pg', 'staging')).message).toContain('staging_');
  });

  it('a drill recovers all rows up to the start of a backup under load, and leaves nothing', async () => {
    const pg = postgresOn(bed);
    const load = pg.load({ rate: 20 });
    await load.more();
    const lastRow = load.rows.at(-1)!.id;
    await must('backups', 'run', 'pg');
    await load.more().finally(load.stop);
    await pg.sql('insert into ledger values (-1)');
    const hasRow = `psql -U postgres -tAc "select id from ledger" | grep -x ${lastRow}`;
    const pagesAreWhole =
      'pg_basebackup -h 127.0.0.1 -U postgres --target=blackhole --wal-method=none --checkpoint=fast';
    const check = `db=${CHECK} && ${hasRow} && ${pagesAreWhole}`;
    const drill = await dataOf<DrillResult>(bed.host(1), 'drill', 'pg', '--check', check);
    expect(drill.checks).toBe(1);
    expect(drill.volumes).toContainEqual(expect.objectContaining({ of: 'orders', from: 'backup' }));
    expect([await leftovers(), mails.length]).toEqual([[], 2]);
    expect(await volumeAt(bed.host(1), 'staging_orders')).toBeDefined();
  });

  it('a clone has the data of each replica, its jobs and secrets, and isolates a shared network too', async () => {
    const idle = {
      image: BUSYBOX_IMAGE,
      init: true,
      command: ['sleep', '9999'],
    };
    const services = {
      migrate: { image: BUSYBOX_IMAGE, command: ['true'], restart: 'no' },
      shard: {
        ...{ ...idle, volumes: ['data:/data'], secrets: ['key'] },
        deploy: { replicas: 2, placement: { max_replicas_per_node: 1 } },
        depends_on: { migrate: { condition: 'service_completed_successfully' } },
      },
      vpn: idle,
      sidecar: { ...idle, network_mode: 'service:vpn' },
      admin: { ...idle, volumes: ['/var/run/docker.sock:/var/run/docker.sock:ro'] },
    };
    await scene.deploy(
      bed,
      1,
      'many',
      JSON.stringify({ services, volumes: { data: {} }, secrets: { key: { content: 'k' } } }),
    );
    for (const task of await running(bed, 'many_shard'))
      ok(await inside(task, 'echo $SHOAL_TASK >/data/mine'));
    expect((await failure('clone', 'many', 'more')).message).toContain('many_admin');
    const words = ['clone', 'many', 'more', '--without', 'admin'];
    ok(await bed.docker(2, 'volume', 'create', 'more_data.2'));
    expect(await failure(...words)).toMatchObject({
      code: 'NAME_TAKEN',
      message: expect.stringContaining('more_data.2'),
    });
    ok(await bed.docker(2, 'volume', 'rm', 'more_data.2'));
    await must(...words);
    const shards = await running(bed, 'more_shard');
    expect(shards).toHaveLength(2);
    for (const task of shards)
      ok(await inside(task, 'grep -x $SHOAL_TASK /data/mine && grep k /run/secrets/key'));
    expect([await reached('more_sidecar'), await reached('more_shard')]).toEqual([[''], ['']]);
    for (const stack of ['many', 'more']) await must('rm', '--stack', stack);
  });

  it('a scheduled drill outlives its agent, is an alert when its check fails, and leaves nothing', async () => {
    const empty = ['beside:/uploads'];
    const check = { db: 'echo too old; exit 4' };
    await scene.deploy(bed, 1, 'pg', file({ empty, schedule: '*/5 * * * * *', check }));
    await until('a drill runs', WAIT_MS, async () =>
      (await scene.servicesAt(bed.host(1))).some(({ name }) => name.startsWith('drill-')),
    );
    await bed.stopAgent(1, 'SIGKILL');
    await bed.startAgent(1);
    await until('the drill is an alert', WAIT_MS, async () =>
      (await problemsAt(bed.host(1), 'drill-failed')).some(({ cause }) => cause?.includes('too old')),
    );
    await scene.deploy(bed, 1, 'pg', file({ without: ['beside'] }, true));
    await until('nothing is left', WAIT_MS, async () => (await leftovers()).length === 0);
    // The last tick may have begun a drill that has made nothing yet.
    const isFree = async () => (await failure('drill', 'pg', '--check', 'nobody=true')).code !== 'BUSY';
    await until('no drill runs', WAIT_MS, isFree);
  });

  it('a drill recovers from the standby, and from the backup, while the host of the data is down', async () => {
    const standby = async () => (await volumeAt(bed.host(1), 'orders'))?.standby;
    await expect
      .poll(standby, { timeout: WAIT_MS, interval: 1_000 })
      .toMatchObject({ why: null, copies: [{ stage: 'current' }] });
    await bed.kill(2);
    await until('the host has failed', WAIT_MS, async () =>
      (await scene.hostsAt(bed.host(1))).some(({ state }) => state === 'failed'),
    );
    for (const from of ['standby', 'backup']) {
      const { volumes, checks }: DrillResult = JSON.parse(
        await must('drill', 'pg', '--from', from, '--json'),
      ).data;
      expect([checks, volumes.find(({ of }) => of === 'orders')]).toMatchObject([
        1,
        { from, host: bed.host(1).name },
      ]);
    }
    await must('volume', 'use', 'orders', bed.host(1).name, '--yes');
    await postgresOn(bed).check([{ id: -1, atMs: 0 }]);
  });
});
