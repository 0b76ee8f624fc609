/** A harmful change is refused until its request confirms it, and a terminal turns that into one question. */

import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { afterEach, expect, it } from 'vitest';
import { createClient } from '../../../cli/connection/client/client.ts';
import type { Finding } from '../../../protocol/base/contract/findings.ts';
import { on, shoal } from '../../cli/run.ts';
import { finding } from '../mesh/findings.ts';
import { folderOf } from '../procedures/fakes/engine.ts';
import { endMesh, startMesh } from './mesh.ts';

afterEach(endMesh);

const BACKUP = { to: '/mnt/backups', schedule: '0 0 1 7 *', password: 'key', keep: 7 };
const STANDBY = { copies: 2, every: '1h', failover: 'fenced' };

interface File {
  db?: object;
  web?: object;
  standby?: object | undefined;
  backup?: object | undefined;
}

/** The database runs on h1, which also serves the API. */
async function deployed(first: File = {}) {
  const host = await startMesh(2);
  const { dir: cwd, socket } = host;
  function run(line: string, typed?: string) {
    const stdin = Object.assign(new PassThrough().end(typed), { isTTY: true });
    return shoal(line.split(' '), { socket, cwd, ...(typed !== undefined && { isTerminal: true, stdin }) });
  }
  function write({ db, web, standby, backup }: File): void {
    const file = {
      name: 's',
      services: { db: { image: 'db', volumes: ['rows:/data'], ...db }, web: { image: 'web', ...web } },
      volumes: { rows: { 'x-shoal': standby } },
      secrets: { key: { external: true } },
      'x-shoal': backup && { backup },
    };
    writeFileSync(join(cwd, 'compose.yaml'), JSON.stringify(file));
  }
  async function questionsOf(line: string): Promise<Finding[]> {
    const { error } = JSON.parse((await run(`${line} --json`)).out);
    return error ? (error.findings ?? error) : [];
  }
  writeFileSync(join(cwd, 'key'), 'a long password');
  write(first);
  for (const line of ['secret set key key', 'host pause h2', 'deploy -d'])
    expect(await run(line)).toMatchObject({ code: 0 });
  await expect.poll(async () => (await on(host, 'ps')).out.match(/running/g)).toHaveLength(2);
  await run('host activate h2');
  return { ...host, run, write, questionsOf };
}

it('a file that ends or weakens a protection needs consent, and one that adds to it does not', async () => {
  const first = { standby: STANDBY, backup: BACKUP };
  const { run, write, questionsOf } = await deployed(first);
  const WEAKER: [File, string][] = [
    [{ standby: undefined }, 's_rows would lose its standby'],
    [{ standby: { ...STANDBY, copies: 1 } }, 'only 1 of its 2'],
    [{ standby: { ...STANDBY, failover: 'manual' } }, 'no longer fail over'],
    [{ backup: undefined }, 's would no longer be backed up'],
    [{ backup: { ...BACKUP, keep: 2 } }, 'other backups would be deleted'],
    [{ backup: { ...BACKUP, exclude: ['rows'] } }, 'leave out s_rows'],
  ];
  for (const [edit, loss] of WEAKER) {
    write({ ...first, ...edit });
    expect(await questionsOf('deploy -d')).toEqual([finding('ended-protection', loss)]);
  }
  write({ standby: { ...STANDBY, copies: 3 }, backup: { ...BACKUP, keep: 9 }, web: { image: 'web:2' } });
  expect(await run('deploy -d')).toMatchObject({ code: 0 });
  write({});
  const { code, err } = await run('deploy -d', 'y\n');
  expect([code, err.match(/Continue/g), err.match(/lose its standby/g)]).toEqual([
    0,
    ['Continue'],
    ['lose its standby'],
  ]);
  expect(await run('deploy -d')).toMatchObject({ code: 0 });
});

it('a confirmation covers only its findings, and that of 0.8 covers all', async () => {
  const { socket } = await deployed({ standby: STANDBY, web: { volumes: ['/srv/files:/files'] } });
  const client = createClient(socket);
  const { spec } = (await client.call('GET /services/:service', { params: { service: 's_db' } })).data;
  const web = { Name: 's_web', TaskTemplate: { ContainerSpec: { Image: 'web' } } };
  const body = { stack: 's', services: [{ ...spec, Labels: {} }, web] };
  const send = (query: object) => client.call('POST /deploy', { body, query }).catch((error) => error);
  const { kind, findings } = await send({});
  expect([kind, findings]).toEqual(['unconfirmed', [finding('lost-mount'), finding('ended-protection')]]);
  expect((await send({ confirm: findings[0].id })).findings).toEqual([findings[1]]);
  expect(await send({ dropsDomains: true })).toMatchObject({
    data: [{ result: 'updated' }, { result: 'updated' }],
  });
});

it('one dry run shows all refusals and questions', async () => {
  const { run, write } = await deployed({ standby: STANDBY });
  write({ db: { volumes: ['rows:/dta'] } });
  expect(await run('deploy --dry-run')).toMatchObject({
    code: 1,
    out: expect.stringMatching(
      /needs consent: s_db would no longer mount.*needs consent: s_rows would lose/s,
    ),
  });
  expect(await run('deploy --dry-run --yes')).toMatchObject({ code: 0 });
  const faulty = { deploy: { labels: { 'shoal.access': 'nobody' } } };
  write({ db: { deploy: { labels: { 'shoal.autoscale': 'often' } } }, web: faulty });
  const { code, err } = await run('deploy --dry-run');
  expect(code).toBe(1);
  for (const fault of [/autoscale/, /nobody/, /needs consent: s_rows would lose/]) expect(err).toMatch(fault);
});

it('`volume use` needs consent to leave a live copy', async () => {
  const { bed, run, questionsOf } = await deployed();
  mkdirSync(folderOf(bed.machines.get('h2')!.docker, 's_rows'), { recursive: true });
  expect(await questionsOf('volume use s_rows h1')).toEqual([]);
  expect(await questionsOf('volume use s_rows h2')).toEqual([finding('older-data', 's_rows is on h1')]);
  expect(await run('volume use s_rows h2', 'n\n')).toMatchObject({ code: 1 });
  expect(await run('volume use s_rows h2 --yes')).toMatchObject({ code: 0 });
});

it('a drain or a departure needs consent only if a service would stay down', async () => {
  const { socket, run, questionsOf } = await deployed();
  const outage = finding('outage', 's_db would be down.*--with-data');
  const questions = await questionsOf('leave');
  expect(questions).toEqual([outage, finding('left-data', 's_rows')]);
  expect((await createClient(socket).call('GET /leave', {})).data.losses).toEqual([questions[1]!.text]);
  expect(await run('leave', 'n\n')).toMatchObject({
    code: 1,
    err: expect.stringMatching(/Continue.*nothing was/s),
  });
  expect(await questionsOf('host drain -d h1')).toEqual([outage]);
  const drain = { params: { host: 'h1' }, body: { availability: 'drain' } } as const;
  await expect(createClient(socket).call('POST /hosts/:host/availability', drain)).rejects.toMatchObject({
    kind: 'unconfirmed',
  });
  expect((await run('host ls')).out).not.toContain('drain');
  expect(await run('host drain -d h2')).toMatchObject({ code: 0 });
  expect(await run('host drain -d h1', 'y\n')).toMatchObject({ code: 0 });
  expect(await run('host drain -d h1')).toMatchObject({ code: 0 });
});

it('`domain add` needs consent if only a middleware of Traefik would protect the domain', async () => {
  const labels = { 'traefik.http.middlewares.a.basicauth.users': 'a:b' };
  const { run, questionsOf } = await deployed({ web: { deploy: { labels } } });
  const add = (name: string) => `domain add -d s_web http://${name}.test`;
  expect(await questionsOf(add('a'))).toEqual([finding('ignored-protection', 'a.test')]);
  expect(await run(add('a'), 'n\n')).toMatchObject({ code: 1 });
  const { code, err } = await run(add('a'), 'y\n');
  expect([code, err.match(/anyone can visit/g)]).toEqual([0, ['anyone can visit']]);
  expect(await run(`${add('b')} --yes`)).toMatchObject({ code: 0 });
});
