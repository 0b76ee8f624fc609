/**
 * One cause makes one headline in `shoal status`, independent causes stay apart, and no problem is lost
 * (rule U5).
 */
import { expect, it } from 'vitest';
import { createStyle } from '../../cli/base/output/output.ts';
import { drawStatus } from '../../cli/commands/status.ts';
import { parseAddressRange } from '../../protocol/base/addresses/range.ts';
import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import { DOMAINS_LABEL } from '../../protocol/base/formats/labels.ts';
import { groupProblems } from '../../protocol/base/formats/problem-groups.ts';
import { createRandom, randomBelow } from '../../protocol/base/random.ts';
import { overallStatus } from '../../protocol/views/overview/status.ts';
import { serviceProblems } from '../../protocol/views/problems/index.ts';
import { serviceReport } from '../../protocol/views/queries/services.ts';
import type { ImageModel } from '../../sim/engine/engine.ts';
import { die, sicken } from '../../sim/engine/hands.ts';
import { cutPower } from '../../sim/machine/host.ts';
import { runFor, stateOf } from '../../sim/mesh/mesh.ts';
import { release, releaseMesh, service } from '../unit/mesh/releases.ts';
import { hostOf } from '../unit/mesh/scenario.ts';

const SEEDS = Array.from({ length: Number(process.env['SHOAL_TEST_SEEDS'] ?? 5) }, (_, seed) => seed);
const OUTAGES = ['migration', 'check', 'host', 'image', 'crash'] as const;
const CRASH = { exitMs: 1_000, exitCode: 1, healthyMs: null, lastLine: 'connection refused' };

/** A database on h3, a migration, and applications that each depend on the migration or on an earlier one. */
function shopOf(seed: number, version: number): ServiceSpec[] {
  const random = createRandom(seed);
  const db = service('db:slow');
  db.TaskTemplate.ContainerSpec.Mounts = [{ Type: 'volume', Source: 'rows', Target: '/data' }];
  db.TaskTemplate.Placement = { Constraints: ['node.hostname==h3'] };
  const apps = Array.from({ length: 2 + randomBelow(random, 3) }, (_, index) => {
    const needs =
      index === 0
        ? 'migrate:service_completed_successfully,db:service_healthy'
        : `app${randomBelow(random, index)}:service_healthy`;
    const app = service(`app${index}:slow${version}`, 1 + randomBelow(random, 2), needs);
    return { ...app, Labels: { ...app.Labels, [DOMAINS_LABEL]: `http://app${index}.test:80` } };
  });
  return [db, service(`migrate:${version}`, 1, 'db:service_healthy'), ...apps];
}

/** Breaks one thing, before the first deploy or after it, and returns its name. */
function outage(seed: number) {
  const kind = OUTAGES[seed % OUTAGES.length]!;
  const hasRun = kind === 'host' || seed % 2 === 0;
  const models: Record<string, Partial<ImageModel>> = { migrate: { exitMs: 1_000, exitCode: 0 } };
  const image = (name: string) => models[name] ?? models[name.split(':')[0]!] ?? {};
  const mesh = releaseMesh(3, { seed, image, range: parseAddressRange('10.208.0.0/21')! });
  const deploy = (specs: ServiceSpec[]) => release(mesh, hostOf(mesh, 1), specs, undefined, 'shop');
  function harm(prefix: string, how: 'crash' | 'check'): void {
    for (const { Name = '' } of shopOf(seed, 1))
      if (Name.startsWith(prefix)) models[Name] = how === 'crash' ? CRASH : { healthyMs: null };
    for (const { engine } of mesh.hosts)
      for (const [name, { plan }] of engine.containers)
        if (plan.image.startsWith(prefix)) (how === 'crash' ? die : sicken)(engine, name, 1);
  }
  if (hasRun) {
    deploy(shopOf(seed, 1));
    runFor(mesh, 40_000);
  }
  if (kind === 'migration') models['migrate:2'] = { ...CRASH, lastLine: 'column "price" already exists' };
  else if (kind === 'image') models['app0:slow2'] = { missing: true };
  else {
    harm('app', seed % 4 < 2 ? 'crash' : 'check');
    if (kind === 'host') cutPower(hostOf(mesh, 3));
    else harm('db', kind);
  }
  if (!hasRun || kind === 'migration' || kind === 'image') deploy(shopOf(seed, 2));
  const broken = { migration: 'migrate', image: 'app0', host: 'h3', check: 'db', crash: 'db' }[kind];
  return { mesh, models, broken };
}

it.each(SEEDS)(
  'each cause has one headline: seed %i',
  (seed) => {
    const { mesh, models, broken } = outage(seed);
    const host = hostOf(mesh, 1);
    function expectCauses(names: string[]): void {
      runFor(mesh, 75_000);
      const state = stateOf(host);
      const status = overallStatus(state);
      const text = (isAll: boolean): string => drawStatus(status, isAll, createStyle({}, {}));
      const causes = groupProblems(status.troubles).map(({ cause }) => cause.subject.name);
      expect(causes.sort(), text(true)).toEqual(names.sort());
      expect(text(false).match(/^(critical|warning): /gm)).toHaveLength(names.length);
      expect(text(false).match(/^ +see: /gm)).toHaveLength(names.length);
      for (const problem of status.troubles) expect(text(true)).toContain(problem.text);
      for (const one of state.services.values())
        for (const problem of serviceProblems(state, serviceReport(state, one)))
          expect(status.troubles).toContainEqual(expect.objectContaining(problem));
    }
    expectCauses([broken]);
    models['other'] = seed % 3 === 0 ? { missing: true } : CRASH;
    release(mesh, host, [service('other:1')], undefined, 'shop');
    expectCauses([broken, 'other']);
  },
  120_000,
);
