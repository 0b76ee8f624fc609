/** The cases around a moved tag that `laws/moved-tags.test.ts` does not draw (rule N4). */

import { expect, it } from 'vitest';
import { oneOffSpec } from '../../../../agent/features/run/spec.ts';
import { AUTO_UPDATE_LABEL, ONE_OFF_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { serviceNamed } from '../../../../protocol/model/services/find.ts';
import { specImage } from '../../../../protocol/model/services/image.ts';
import type { TagQuery } from '../../../../protocol/views/queries/tags.ts';
import { listRisks } from '../../../../protocol/views/risks/index.ts';
import { runFor } from '../../../../sim/mesh/mesh.ts';
import { specOf, tagsMesh } from '../moving-tags.ts';
import { starts } from '../scenario.ts';
import { CI, deploying, PRIVILEGED, spec, usersMesh, volume } from '../users.ts';

const DB = { tag: 'postgres:17', hasData: true };
const APP = { tag: 'team/public:stable', hasData: true };
const OWN = { tag: 'team/private:stable', hasData: true };

function risksOf({ state }: ReturnType<typeof tagsMesh>): Record<string, string[]> {
  const risks = listRisks(state()).filter(({ kind }) => kind === 'newer-image' || kind === 'no-pull-policy');
  return Object.fromEntries(risks.map(({ kind, subjects }) => [kind, subjects]));
}

it('a deploy restarts no database for its tag, and both it and the status name the newer image', () => {
  const shop = tagsMesh([DB]);
  const before = starts(shop.mesh);
  shop.registry.push(DB.tag);
  expect(shop.deploy().results).toMatchObject([{ result: 'unchanged', findings: [{ kind: 'kept-image' }] }]);
  expect([starts(shop.mesh), risksOf(shop)]).toEqual([before, { 'newer-image': ['shop_s0'] }]);
  shop.deploy({ pull: 'always' });
  expect([shop.digests(), risksOf(shop)]).toEqual([[shop.registry.digestOf(DB.tag)], {}]);
});

it('the status names a refusal beforehand, and finds newer images without a deploy', () => {
  const shop = tagsMesh([DB, APP, OWN, { ...APP, policy: 'missing' }, { ...APP, hasData: false }]);
  expect(risksOf(shop)).toEqual({ 'no-pull-policy': ['shop_s1'] });
  shop.registry.push(APP.tag);
  shop.registry.reindex(DB.tag);
  shop.skipDay();
  expect(risksOf(shop)['newer-image']).toEqual(['shop_s1', 'shop_s3']);
});

it('the daily check asks about a login only for an unofficial image without a policy', () => {
  const shop = tagsMesh([DB, APP, { ...APP, policy: 'missing' }, { ...OWN, policy: 'always' }]);
  const asked: Record<string, boolean | undefined> = {};
  shop.mesh.world.outside.acts['newer-image'] = (_, query: TagQuery) => {
    asked[query.image] = query.asksAccess;
    return { ok: true, result: shop.registry.answer(query) };
  };
  shop.skipDay();
  expect(asked).toEqual({ [DB.tag]: false, [APP.tag]: true, [OWN.tag]: false });
});

it('a pull is used up by its deploy, so the next one does not undo a rollback', () => {
  const shop = tagsMesh([DB]);
  const first = shop.digests();
  shop.registry.push(DB.tag);
  shop.pullImages();
  shop.deploy();
  expect(shop.digests()).not.toEqual(first);
  shop.give({ command: 'rollback', service: 'shop_s0' });
  shop.deploy();
  expect(shop.digests()).toEqual(first);
});

it('a new service and a one-off command get the image that the database keeps', () => {
  const shop = tagsMesh([DB]);
  const [kept] = shop.digests();
  shop.registry.push(DB.tag);
  shop.deploy({ services: [specOf({ ...DB, hasData: false }, 1)] });
  const run = { ...specOf(DB, 0), Name: 'shop_run', Labels: { [ONE_OFF_LABEL]: 'shop_s0' } };
  shop.give(shop.informed({ stack: null, services: [run] }), 100);
  expect(['shop_s1', 'shop_run'].map(shop.digestAt)).toEqual([kept, kept]);
});

it('a one-off command of a service with data and automatic updates keeps its image, unless it pulls', () => {
  const shop = tagsMesh([APP]);
  const app = specOf(APP, 0);
  app.Labels = { ...app.Labels, [AUTO_UPDATE_LABEL]: 'every=1h,with_volumes' };
  app.TaskTemplate.ContainerSpec.Healthcheck = { Test: ['CMD', 'true'] };
  expect(shop.deploy({ services: [app] }).failure).toBeUndefined();
  const [kept] = shop.digests();
  shop.registry.push(APP.tag);
  function digestOfRun(mark: string, pull?: 'always') {
    const run = oneOffSpec(app, {}, mark);
    expect(shop.give(shop.informed({ stack: null, services: [run], pull }), 100).failure).toBeUndefined();
    return shop.digestAt(run.Name);
  }
  expect([digestOfRun('a'), digestOfRun('b', 'always')]).toEqual([kept, shop.registry.digestOf(APP.tag)]);
});

it('another tag in the file, or an update of the image, is a change that somebody has made', () => {
  const shop = tagsMesh([APP]);
  const next = { ...APP, tag: 'team/public:next' };
  expect(shop.deploy({ services: [specOf(next, 0)] }).results).toMatchObject([{ result: 'updated' }]);
  shop.registry.push(next.tag);
  const tags = { [next.tag]: { digest: shop.registry.digestOf(next.tag) } };
  shop.give({ command: 'update', service: 'shop_s0', change: { image: next.tag }, tags });
  expect(shop.digests()).toEqual([shop.registry.digestOf(next.tag)]);
});

it('a stopped database keeps its image too', () => {
  const shop = tagsMesh([DB]);
  const first = shop.digests();
  shop.give({ command: 'stop', names: ['shop'] });
  shop.registry.push(DB.tag);
  shop.deploy();
  runFor(shop.mesh, 1_000);
  expect(shop.digests()).toEqual(first);
});

it('a dependency that was not named keeps its image, also if the named service has its tag', () => {
  const shop = tagsMesh([DB, { ...DB, hasData: false, policy: 'always' }]);
  const [first] = shop.digests();
  shop.registry.push(DB.tag);
  shop.deploy({ named: ['shop_s1'] });
  expect(shop.digests()).toEqual([first, shop.registry.digestOf(DB.tag)]);
});

it("a deployer's pull counts for the stack's own services, but not for those of an admin", () => {
  const { tell, state } = usersMesh();
  const image = (digit: string) => ({ 'web:1': { digest: `sha256:${digit.repeat(64)}` } });
  const services = [
    spec('shop_db', { Mounts: [volume('shop_db')] }),
    spec('shop_vpn', { ...PRIVILEGED, Mounts: [volume('shop_vpn')] }),
  ];
  const names = services.map(({ Name }) => Name);
  tell(deploying('shop', services, { tags: image('1') }));
  expect(tell({ command: 'notePull', stack: 'shop', services: names, tags: image('2') }, CI)).toBe('');
  expect(tell({ command: 'notePull', stack: 'bank', services: [], tags: {} }, CI)).toContain('may not');
  tell(deploying('shop', services, { tags: image('2') }));
  expect(names.map((name) => specImage(serviceNamed(state(), name)!.spec).at(-1))).toEqual(['2', '1']);
});
