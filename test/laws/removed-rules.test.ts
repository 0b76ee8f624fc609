/**
 * Removing a service opens nothing: its access rule is back whenever the service or its domain is,
 * until somebody says `public` (rule E22).
 */
import { expect, it } from 'vitest';
import { createRandom, randomBelow } from '../../protocol/base/random.ts';
import type { State } from '../../protocol/base/state.ts';
import { copyState } from '../../protocol/control/commands/copy-state.ts';
import { loadObjects } from '../../protocol/model/objects/store.ts';
import { keptRulesType, MAX_STACKS_WITH_KEPT_LABELS } from '../../protocol/model/objects/types/access.ts';
import type { Service } from '../../protocol/model/services/read.ts';
import { beginCommandWrites } from '../../protocol/model/services/write.ts';
import { keepAccessRules } from '../../protocol/network/domains/access/former.ts';
import { runFor } from '../../sim/mesh/mesh.ts';
import { pick } from '../../sim/run/event.ts';
import { site, withRules } from '../unit/mesh/network/with-rules.ts';
import { deploying, spec } from '../unit/mesh/users.ts';

const SEEDS = Array.from({ length: Number(process.env['SHOAL_TEST_SEEDS'] ?? 6) }, (_, at) => at + 1);
const ONLY = 'office, only /admin';
const OTHER = spec('shop_other');

it.each(SEEDS)('a rule outlasts its service, seed %i', (seed) => {
  const { mesh, tell, served } = withRules();
  const random = createRandom(seed);
  const give = (what: Parameters<typeof tell>[0]): void => {
    expect(tell({ ...what, confirm: 'all' }, undefined, 1 + randomBelow(random, 2))).toBe('');
    runFor(mesh, 30_000);
  };
  const deploy = (...services: (typeof OTHER)[]) =>
    give(deploying('shop', [OTHER, ...services], { prune: true }));
  // A name that two services share cannot get the rule as a whole.
  give(deploying('blog', [site('blog_web', 'a.test/blog', 'public')]));
  let [name, domain, rule] = ['shop_web', 'a.test', 'open'];
  const isByLabel = seed % 2 === 0;
  deploy(site(name, 'a.test'));
  for (let step = 0; step < 4; step++) {
    if (step === 0 || randomBelow(random, 2) === 0) {
      const access = pick(random, step === 0 ? [ONLY, 'staff'] : [ONLY, 'staff', 'public']);
      if (isByLabel) deploy(site(name, domain, access));
      else give({ command: 'expose', service: name, routes: [], access });
      rule = access === 'public' ? 'open' : access;
    }
    pick(random, [
      () => give({ command: 'removeStack', stack: 'shop' }),
      () => give({ command: 'removeServices', services: [name] }),
      () => deploy(),
    ])();
    if (randomBelow(random, 3) === 0) domain = `step-${step}.test`;
    else name = pick(random, ['shop_web', 'shop_site']);
    deploy(site(name, domain));
    expect(served().sort()).toEqual([`${domain} ${rule}`, 'a.test/blog open'].sort());
  }
});

function removedPrivateSite() {
  const world = withRules();
  world.deploy(site('shop_web', 'a.test'), site('shop_docs', 'b.test'));
  world.tell({ command: 'expose', service: 'shop_web', routes: [], access: ONLY });
  world.tell({ command: 'removeStack', stack: 'shop' });
  return world;
}

it('the deploy says that the site starts private, and other sites stay open', () => {
  const { answer, deploy, served } = removedPrivateSite();
  const services = [site('shop_web', 'a.test'), site('shop_docs', 'b.test')];
  expect(answer(deploying('shop', services))).toContain(`shop_web starts with the access rule '${ONLY}'`);
  deploy(...services);
  expect(served()).toEqual([`a.test ${ONLY}`, 'b.test open']);
});

it('a file that says `public` ends the rule for good', () => {
  const { deploy, tell, served } = removedPrivateSite();
  deploy(site('shop_web', 'a.test', 'public'));
  expect(served()).toEqual(['a.test open']);
  tell({ command: 'removeStack', stack: 'shop' });
  deploy(site('shop_web', 'a.test'));
  expect(served()).toEqual(['a.test open']);
});

it('another stack gets no rule', () => {
  const { tell, served } = removedPrivateSite();
  tell(deploying('blog', [site('blog_web', 'a.test')]));
  expect(served()).toEqual(['a.test open']);
});

it('a public service gets the name only with consent, and its other names stay open', () => {
  const { deploy, served } = removedPrivateSite();
  deploy(site('shop_docs', 'b.test'));
  expect(deploy(site('shop_docs', 'a.test, b.test'))).toContain('would serve a.test to everybody');
  expect(served()).toEqual(['b.test open']);
});

it('a name whose rule was deleted too opens only with consent, and then stays open', () => {
  const { deploy, tell, served } = withRules();
  const web = site('shop_web', 'a.test');
  deploy(site('shop_web', 'a.test', 'staff'));
  tell({ command: 'removeStack', stack: 'shop' });
  tell({ command: 'removeObject', type: 'access-rule', name: 'staff' });
  expect(deploy(web)).toContain('would serve a.test to everybody');
  expect(tell(deploying('shop', [web], { confirm: 'all' }))).toBe('');
  expect(deploy(site('shop_web', 'a.test, a.test/api'))).toBe('');
  expect(served()).toEqual(['a.test/api open', 'a.test open']);
});

it('a private service that a public one has replaced leaves no rule', () => {
  const { mesh, deploy, tell, served } = withRules();
  deploy(site('shop_old', 'a.test', 'staff'));
  runFor(mesh, 30_000);
  const web = site('shop_web', 'a.test', 'public');
  expect(tell(deploying('shop', [web], { prune: true, confirm: 'all' }))).toBe('');
  runFor(mesh, 60_000);
  deploy(spec('shop_web'));
  runFor(mesh, 30_000);
  expect([deploy(site('shop_web', 'a.test')), served()]).toEqual(['', ['a.test open']]);
});

const keptIn = (state: State): string[] => loadObjects(state, keptRulesType).map(({ name }) => name);

it('a preview comes back private too', () => {
  const { tell, served } = withRules();
  const preview = (access?: string) =>
    tell(deploying('pr-1', [site('pr-1_web', 'a.test', access)], { expiresMs: 86_400_000 }));
  expect([preview('staff'), tell({ command: 'removeStack', stack: 'pr-1' }), preview()]).toEqual([
    '',
    '',
    '',
  ]);
  expect(served()).toEqual(['a.test staff']);
});

it('a service that is public under another name leaves the rule to its former name alone', () => {
  const { deploy, tell, served } = removedPrivateSite();
  deploy(site('shop_web', 'c.test', 'public'));
  tell({ command: 'removeStack', stack: 'shop' });
  deploy(site('shop_web', 'c.test'), site('shop_admin', 'a.test'));
  expect(served().sort()).toEqual([`a.test ${ONLY}`, 'c.test open']);
});

function removeMany(state: State, count: number): State {
  const copy = copyState(state);
  for (let at = 0; at < count; at++) {
    const stack = `pr-${at}`;
    beginCommandWrites(copy);
    const removed = { id: stack, spec: site(stack, `${stack}.test`, 'staff') };
    keepAccessRules(copy, [removed as Service]);
  }
  return copy;
}

it("a label's rule stays as long as its stack has data, and a preview's goes before the others", () => {
  const { mesh, state, tell } = withRules();
  const Mounts = [{ Type: 'volume' as const, Source: 'shop_data', Target: '/data' }];
  const db = spec('shop_db');
  db.TaskTemplate.ContainerSpec.Mounts = Mounts;
  tell(deploying('shop', [site('shop_web', 'a.test', 'staff'), db]));
  tell(deploying('blog', [site('blog_web', 'b.test', 'staff')]));
  tell(deploying('try', [site('try_web', 'c.test', 'staff')], { expiresMs: 86_400_000 }));
  runFor(mesh, 10_000);
  const stacks = ['shop', 'blog', 'try'];
  for (const stack of stacks) expect(tell({ command: 'removeStack', stack })).toBe('');
  const leftAfter = (count: number) =>
    keptIn(removeMany(state(), count)).filter((one) => stacks.includes(one));
  expect(leftAfter(MAX_STACKS_WITH_KEPT_LABELS - 1).sort()).toEqual(['blog', 'shop']);
  expect(leftAfter(MAX_STACKS_WITH_KEPT_LABELS)).toEqual(['shop']);
});

it("only the newest records of labels' rules are kept, but all of commands", () => {
  const { state, tell, deploy } = withRules();
  deploy(site('shop_web', 'a.test'));
  tell({ command: 'expose', service: 'shop_web', routes: [], access: ONLY });
  tell({ command: 'removeStack', stack: 'shop' });
  const kept = keptIn(removeMany(state(), MAX_STACKS_WITH_KEPT_LABELS + 1));
  expect(kept).toHaveLength(MAX_STACKS_WITH_KEPT_LABELS + 1);
  expect(['shop', 'pr-0', 'pr-1'].map((name) => kept.includes(name))).toEqual([true, false, true]);
});
