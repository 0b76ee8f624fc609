/** A deploy of some services of a file leaves the others alone (rule C56). */

import { describe, expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import {
  BACKUP_LABEL,
  DEPENDS_ON_LABEL,
  PULL_POLICY_LABEL,
} from '../../../../protocol/base/formats/labels.ts';
import { dryRunDeploy } from '../../../../protocol/control/commands/dry-run.ts';
import { loadObject } from '../../../../protocol/model/objects/store.ts';
import { stackVolumesAndExpiryType } from '../../../../protocol/model/objects/types/stack-volumes.ts';
import { areFromOtherComposeFiles } from '../../../../protocol/model/volumes/sharers.ts';
import { formerWriterIdsOf } from '../../../../protocol/model/volumes/writers.ts';
import { stackHistory } from '../../../../protocol/views/queries/deploys.ts';
import { tagsToResolve } from '../../../../protocol/views/queries/tags.ts';
import { running } from '../../../../sim/engine/engine.ts';
import { runFor } from '../../../../sim/mesh/mesh.ts';
import { imagesOf } from '../releases.ts';
import { CI, content, deploying, PRIVILEGED, spec, usersMesh, volume } from '../users.ts';

const NEEDS_DB = { Labels: { [DEPENDS_ON_LABEL]: 'shop_db:service_started' } };
const DATA = { Mounts: [volume('shop_data')] };
const db = spec('shop_db', { Image: 'db:1', ...DATA });
const web = (version = 1) => spec('shop_web', { Image: `web:${version}` }, NEEDS_DB);
const mailer = (version = 1) => spec('shop_mailer', { Image: `mailer:${version}` });
const FILE = ['shop_db', 'shop_web', 'shop_mailer'];

/** The first service is the named one. */
const part = (services: ServiceSpec[], more = {}) =>
  deploying('shop', services, {
    named: [services[0]!.Name],
    alsoInFile: FILE.filter((name) => services.every(({ Name }) => Name !== name)),
    ...more,
  });

function withAwaitedJob(Args: string[]): ServiceSpec[] {
  const Mounts = [{ Type: 'bind', Source: '/srv/migrations', Target: '/in' }];
  const job = spec('shop_job', { Image: 'job:ok-2', Args, Mounts }, { Mode: { ReplicatedJob: {} } });
  const Labels = { [DEPENDS_ON_LABEL]: 'shop_job:service_completed_successfully' };
  return [job, spec('shop_web', { Image: 'web:1' }, { Labels })];
}

function shop(services = [db, web(), mailer()], more = {}) {
  const world = usersMesh(2);
  const done: typeof world.tell = (what, user) => {
    const refusal = world.tell(what, user);
    runFor(world.mesh, 25_000);
    return refusal;
  };
  expect(done(deploying('shop', services, more))).toBe('');
  const all = () => world.mesh.hosts.flatMap(({ engine }) => running(engine).map(({ name }) => name));
  return {
    ...world,
    done,
    images: () => ['db', 'web', 'mailer'].flatMap((name) => imagesOf(world.mesh, name)).join(' '),
    containers: (service: string) => all().filter((name) => name.includes(service)),
  };
}

describe('a partial deploy', () => {
  it('is one step of the history, which a rollback takes back', () => {
    const { done, images, containers, state } = shop();
    const before = containers('shop_db');
    expect(done(part([mailer(2)]))).toBe('');
    expect(done(part([web(2), db]))).toBe('');
    expect(images()).toBe('db:1 web:2 mailer:2');
    expect(stackHistory(state(), 'shop').map(({ services }) => services.length)).toEqual([1, 1, 3]);
    expect(done({ command: 'rollbackStack', stack: 'shop' })).toBe('');
    expect(images()).toBe('db:1 web:1 mailer:2');
    expect(containers('shop_db')).toEqual([before[0]]);
  });

  it('prunes only what has left the file', () => {
    const { done, images } = shop();
    expect(done(part([web()], { alsoInFile: ['shop_db'], prune: true }))).toBe('');
    expect(images()).toBe('db:1 web:1');
  });

  it('lets a new service share the volume of one that it leaves out, and succeed one that is gone', () => {
    const { done, held, state } = shop();
    const id = (name: string): string => held(name)!.id;
    expect(done(part([spec('shop_dump', DATA)]))).toBe('');
    expect(formerWriterIdsOf(state(), id('shop_dump'))).toEqual([]);
    expect(areFromOtherComposeFiles(state(), id('shop_dump'), id('shop_db'))).toBe(false);
    expect(done(part([spec('shop_store', DATA)], { alsoInFile: ['shop_dump'] }))).toBe('');
    expect(formerWriterIdsOf(state(), id('shop_store'))).toEqual([id('shop_db')]);
  });

  it('renews the named services, and all without names', () => {
    const { done, containers } = shop();
    const renewedBy = (...given: Parameters<typeof done>): string[] => {
      const before = FILE.map((name) => containers(name).join());
      expect(done(...given)).toBe('');
      expect(containers('shop')).toHaveLength(3);
      return FILE.filter((name, at) => containers(name).join() !== before[at]);
    };
    expect(renewedBy(part([web(), db], { renew: true }))).toEqual(['shop_web']);
    expect(renewedBy(deploying('shop', [db, web(), mailer()]))).toEqual([]);
    expect(renewedBy(deploying('shop', [db, web(), mailer()], { renew: true }))).toEqual(FILE);
  });

  it('restarts a dependant with `restart: true` only if it is sent too', () => {
    const follower = { ...web(), Labels: { [DEPENDS_ON_LABEL]: 'shop_db:service_started:restart' } };
    const { done, containers } = shop([db, follower]);
    const before = containers('shop_web');
    expect(done(part([db], { renew: true }))).toBe('');
    expect(containers('shop_web')).toEqual(before);
    expect(done(part([db, follower], { renew: true }))).toBe('');
    expect(containers('shop_web')).not.toEqual(before);
  });

  it('runs a named job again on request, but not while it runs', () => {
    const job = spec('shop_job', { Image: 'job:ok-40' }, { Mode: { ReplicatedJob: {} } });
    const { done, tell, held, mesh, containers } = shop([db, job]);
    const isRenewedBy = (services: ServiceSpec[], more: object): boolean => {
      const { generation } = held('shop_job')!;
      expect(tell(part(services, more))).toBe('');
      return held('shop_job')!.generation !== generation;
    };
    expect(isRenewedBy([job], { rerun: true })).toBe(false);
    runFor(mesh, 30_000);
    expect([isRenewedBy([job], {}), isRenewedBy([db, job], { rerun: true })]).toEqual([false, false]);
    expect(containers('shop_job')).toEqual([]);
    expect(done(part([job], { rerun: true }))).toBe('');
    expect(containers('shop_job')).toHaveLength(1);
  });

  it.each([
    ['/srv/migrations', true],
    ['/etc/localtime', false],
  ])('runs a finished job that mounts %s again without its name: %s', (Source, runsAgain) => {
    const Mounts = [{ Type: 'bind', Source, Target: '/in' }];
    const job = spec('shop_job', { Image: 'job:ok-2', Mounts }, { Mode: { ReplicatedJob: {} } });
    const { tell, held } = shop([job]);
    const { generation } = held('shop_job')!;
    expect(tell(deploying('shop', [job]))).toBe('');
    expect(held('shop_job')!.generation).toBe(generation);
    expect(tell(deploying('shop', [job], { rerun: true }))).toBe('');
    expect(held('shop_job')!.generation !== generation).toBe(runsAgain);
  });

  it.each([
    ['./migrations', [], true],
    ['.', ['manage.py', 'migrate'], true],
    ['./sql', ['dbmate', 'up'], true],
    ['./migrations', ['artisan', 'migrate:fresh'], false],
  ])('runs an awaited job with %s and %j again in a plain deploy: %s', (written, Args, runsAgain) => {
    const services = withAwaitedJob(Args);
    const { done, held, containers, state } = shop(services);
    const { generation } = held('shop_job')!;
    const before = containers('shop_web');
    const command = deploying('shop', services, { checkout: { '/srv/migrations': written } });
    expect(dryRunDeploy(state(), command as never)).toMatchObject([
      { result: runsAgain ? 'updated' : 'unchanged' },
      { result: 'unchanged' },
    ]);
    expect(done(command)).toBe('');
    expect(held('shop_job')!.generation !== generation).toBe(runsAgain);
    expect(containers('shop_web')).toEqual(before);
  });

  it('says so if it does not run a migration that also seeds', () => {
    const services = withAwaitedJob(['artisan', 'migrate', '--seed']);
    const { state } = shop(services);
    const answerTo = (more: object) => {
      const command = deploying('shop', services, { checkout: { '/srv/migrations': '.' }, ...more });
      return JSON.stringify(dryRunDeploy(state(), command as never));
    };
    expect(answerTo({})).toMatch(/skipped-job.*runs: once/);
    expect(answerTo({ rerun: true })).toContain('updated');
    expect(answerTo({ rerun: true })).not.toContain('skipped-job');
  });

  it('does not say so if the job restarts with its database', () => {
    const [job, site] = withAwaitedJob(['artisan', 'migrate', '--seed']);
    const follower = { ...job!, Labels: { [DEPENDS_ON_LABEL]: 'shop_db:service_started:restart' } };
    const services = (Image: string) => [follower, site!, spec('shop_db', { Image })];
    const { state } = shop(services('db:1'));
    const command = deploying('shop', services('db:2'), { checkout: { '/srv/migrations': '.' } });
    const plan = dryRunDeploy(state(), command as never);
    expect(plan).toMatchObject([{ result: 'updated' }, {}, {}]);
    expect(JSON.stringify(plan)).not.toContain('skipped-job');
  });

  it('looks up no tag of a deployed dependency, unless the command or the file asks for that', () => {
    const { state } = shop();
    const tags = (services: ServiceSpec[], more = {}) =>
      tagsToResolve(state(), part(services, more)).map(({ image }) => image);
    expect(tags([web(), db])).toEqual(['web:1']);
    expect(tags([web(), db], { pull: 'always' })).toEqual(['web:1', 'db:1']);
    expect(tags([web(), { ...db, Labels: { [PULL_POLICY_LABEL]: 'always' } }])).toEqual(['web:1', 'db:1']);
    expect(tags([web(), spec('shop_db', { Image: 'db:2' })])).toEqual(['web:1', 'db:2']);
  });

  it('starts only its own services of a stopped stack', () => {
    const { done, images } = shop();
    done({ command: 'stop', names: ['shop'] });
    expect(done(part([web(), db]))).toBe('');
    expect(images()).toBe('db:1 web:1');
  });

  it("keeps the stack's expiry, with the volumes of the other services", () => {
    const { done, state } = shop(undefined, { expiresMs: 3_600_000 });
    expect(done(part([mailer(2)]))).toBe('');
    const record = loadObject(state(), stackVolumesAndExpiryType, 'shop');
    expect(record).toMatchObject({ volumes: ['shop_data'], expiry: { forMs: 3_600_000 } });
  });

  it("cannot change or end the stack's backup", () => {
    const backedUp = (one: ServiceSpec, to = '/backups'): ServiceSpec => {
      const settings = [{ to, schedule: '@daily', password: 'shop_key' }];
      return { ...one, Labels: { [BACKUP_LABEL]: JSON.stringify(settings) } };
    };
    const { tell } = shop([backedUp(db), backedUp(mailer())], { files: [content('shop_key')] });
    expect(tell(part([backedUp(mailer(2), '/other')]))).toMatch(/deploy the whole stack first/);
    expect(tell(part([mailer(2)]))).toMatch(/deploy the whole stack first/);
    expect(tell(part([backedUp(mailer(2))]))).toBe('');
  });

  it('works for a deployer, who gains no right by it', () => {
    const guarded = spec('shop_mailer', { Image: 'mailer:1', ...PRIVILEGED });
    const { done, tried, images } = shop([db, web(), guarded]);
    expect(done(part([web(2), db], { renew: true, prune: true }), CI)).toBe('');
    expect(images()).toBe('db:1 web:2 mailer:1');
    expect(tried(part([web(2), db], { alsoInFile: [], prune: true }))).toMatch(/^the user ci may not /);
    expect(tried(part([guarded], { renew: true }))).toMatch(/^the user ci may not /);
  });
});
