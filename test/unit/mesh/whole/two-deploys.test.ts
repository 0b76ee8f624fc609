/** Of two concurrent deploys, one wins as a whole (rules R2, C93). */

import { expect, it } from 'vitest';
import { RUN_POLICY_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { nextHlc } from '../../../../protocol/base/time.ts';
import type { Host } from '../../../../sim/machine/host.ts';
import { heal, type Mesh, runFor, split, stateOf } from '../../../../sim/mesh/mesh.ts';
import { infoOf } from '../releases.ts';
import {
  at,
  begin,
  behind,
  behindDomain,
  deployFile,
  MIGRATED,
  on,
  routeAt,
  service,
  start,
} from './stack.ts';

it('two good deploys in a partition merge into the later one', () => {
  const mesh = start(service('web:one-80', 8080, at('a.test')));
  const [one, other] = mesh.hosts as [Host, Host];
  split(mesh, [one], [other]);
  runFor(mesh, 30_000);
  deployFile(mesh, [service('web:two-3000', 8080, { ...at('b.test'), ...on('front') })], { host: one });
  deployFile(mesh, [service('web:three-80', 8080, at('a.test'))], { host: other });
  heal(mesh);
  runFor(mesh, 60_000);
  expect([behind(mesh, 8080), behindDomain(mesh, 'a.test')]).toEqual([['web:three-80'], ['web:three-80']]);
  expect([routeAt(mesh, 'b.test'), infoOf(mesh, 's_web')?.networks]).toEqual([undefined, []]);
});

it('the event of a new image names nothing else, on any host', () => {
  const mesh = start(service('web:one-80', 8080, at('a.test')));
  deployFile(mesh, [service('web:two-80', 8080, at('a.test'))]);
  for (const { agent } of mesh.hosts) {
    const updates = agent!.process.events.filter(({ kind }) => kind === 'service.updated');
    expect(updates).toHaveLength(1);
    expect(JSON.stringify(updates)).not.toMatch(/port|network|label/i);
  }
});

function planNow(mesh: Mesh): { plannedAt: number } {
  runFor(mesh, 1_000);
  const { meta, wall } = stateOf(mesh.hosts[0]!);
  const plannedAt = nextHlc(meta.hlc, wall);
  runFor(mesh, 1_000);
  return { plannedAt };
}

it.each([true, false])(
  'a deploy is refused if it would undo one that was planned later (with a plan: %s)',
  (hasPlan) => {
    const mesh = start(service('web:one-80', 8080));
    const older = planNow(mesh);
    deployFile(mesh, [service('web:newer-80', 8080)], hasPlan ? planNow(mesh) : {});
    expect(() => begin(mesh, [service('web:older-80', 8080)], older)).toThrow(/STALE_VERSION/);
    expect(deployFile(mesh, [service('web:newer-80', 8080)], older)).toBe(true);
    expect(deployFile(mesh, [service('web:older-80', 8080)], planNow(mesh))).toBe(true);
  },
);

it('a deploy passes if the other one was planned earlier', () => {
  const mesh = start(service('web:one-80', 8080));
  const [older, newer] = [planNow(mesh), planNow(mesh)];
  deployFile(mesh, [service('web:older-80', 8080)], older);
  expect(deployFile(mesh, [service('web:newer-80', 8080)], newer)).toBe(true);
});

it('parallel deploys of single services pass, although both run one job again', () => {
  const job = service('migrate:good', undefined, { Labels: { [RUN_POLICY_LABEL]: 'always' } });
  const mesh = start(job, service('web:one-80', 8080, MIGRATED), service('api:one-80', 8081, MIGRATED));
  const [older, newer] = [planNow(mesh), planNow(mesh)];
  expect(deployFile(mesh, [job, service('api:two-80', 8081, MIGRATED)], { ...newer, prune: false })).toBe(
    true,
  );
  expect(deployFile(mesh, [job, service('web:two-80', 8080, MIGRATED)], { ...older, prune: false })).toBe(
    true,
  );
});
