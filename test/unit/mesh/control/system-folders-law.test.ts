/**
 * Wherever a project lies and whichever system paths it mounts, a deploy of the files that 0.7 has stored
 * replaces no container and changes no home. Afterwards an update keeps the project's folder with its
 * single host (rule D6).
 */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { ALLOW_OTHER_WRITERS_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { listVolumes } from '../../../../protocol/views/queries/volumes.ts';
import { runningPlans } from '../../../../sim/engine/writers.ts';
import { cutPower } from '../../../../sim/machine/host.ts';
import { alive, type Mesh, runFor, stateOf } from '../../../../sim/mesh/mesh.ts';
import { idsOf } from '../scenario.ts';
import { DATABASE, foldersMesh, hostsOf, mounting } from './system-folders.ts';

const SEEDS = Number(process.env['SHOAL_TEST_SEEDS'] ?? 16);
const HOSTS = ['h1', 'h2', 'h3'];
const PROJECTS = ['/usr/local/src/wiki', '/etc/wiki', '/lib/wiki', '/library/wiki', '/srv/wiki'];
const SYSTEM_PATHS = ['/etc/localtime', '/etc/letsencrypt', '/usr/local/pg', '/libraries', '/run/app'];

const servicePlan = fc.record({
  replicas: fc.constantFrom(1, 1, 1, 3),
  host: fc.constantFrom(null, null, null, null, ...HOSTS),
  hasVolume: fc.constantFrom(false, false, false, true),
  project: fc.constantFrom(null, 'own', 'own', 'common', 'common:ro'),
  paths: fc.subarray([...SYSTEM_PATHS, '/etc/letsencrypt:ro'], { maxLength: 2 }),
});
const plans = fc.record({
  project: fc.constantFrom(...PROJECTS),
  services: fc.array(servicePlan, { minLength: 2, maxLength: 4 }),
  /** the system paths that have no files on any host */
  empty: fc.subarray(SYSTEM_PATHS),
  via: fc.integer({ min: 1, max: 3 }),
  trouble: fc.constantFrom('none', 'host down', 'failed release', 'stopped'),
});
type Plan = typeof plans extends fc.Arbitrary<infer T> ? T : never;

function stackOf({ project, services }: Plan, image = 'web:1'): ServiceSpec[] {
  const isUsual = project.startsWith('/srv');
  return services.map((plan, at) => {
    const folder = plan.project?.replace('own', `data${at}`);
    const paths = plan.paths.map((path) => (path === '/usr/local/pg' ? `${path}:${DATABASE}` : path));
    const mounts = [
      ...(folder ? [`${project}/${folder}`] : []),
      ...paths,
      ...(plan.hasVolume ? [`v${at}`] : []),
    ];
    // 0.7 refuses services that share a volume and are bound to different hosts.
    const host = isUsual && folder?.startsWith('common') ? null : plan.host;
    const sharesDatabase = plan.replicas > 1 && plan.paths.includes('/usr/local/pg');
    const Labels = sharesDatabase ? { [ALLOW_OTHER_WRITERS_LABEL]: 'true' } : undefined;
    return mounting(`wiki_app${at}`, mounts, { replicas: plan.replicas, host, image, Labels });
  });
}

function homesIn(mesh: Mesh): Record<string, string | null> {
  const volumes = listVolumes(stateOf(alive(mesh)[0]!));
  return Object.fromEntries(volumes.map(({ name, host }) => [name, host]));
}

/** The hosts of the running containers that mount this path. */
const hostsWith = ({ hosts }: Mesh, path: string): string[] =>
  hosts.flatMap(({ name, engine }) =>
    runningPlans(engine).some(({ options }) => JSON.stringify(options).includes(`"${path}"`)) ? name : [],
  );

it.each(Array.from({ length: SEEDS }, (_, at) => at + 1))('seed %i moves nothing', async (seed) => {
  const plan = (await fc.sample(fc.noBias(plans), { seed, numRuns: 1 }))[0]!;
  const about = JSON.stringify(plan);
  const own = plan.services.map((_, at) => `${plan.project}/data${at}`);
  const { mesh, tell, deploy, storeUnlisted, disks } = foldersMesh(4, { seed }, plan.project);
  // Each host has the checkout and the system paths.
  for (const path of [...SYSTEM_PATHS, ...own, `${plan.project}/common`])
    disks.put(path, [...HOSTS, 'h4'], plan.empty.includes(path) ? 'empty' : 'filled');
  storeUnlisted(stackOf(plan));
  const files = stackOf(plan, plan.trouble === 'failed release' ? 'web:fail-0.1' : 'web:1');
  if (plan.trouble === 'failed release') storeUnlisted(files);
  if (plan.trouble === 'host down') cutPower(mesh.hosts[3]!);
  runFor(mesh, 60_000);
  const places = files.map(({ Name }) => hostsOf(mesh, Name));
  const [containers, homes] = [idsOf(mesh), homesIn(mesh)];

  if (plan.trouble === 'stopped') {
    expect(tell({ command: 'stop', names: ['wiki'] })).toBe('');
    runFor(mesh, 20_000);
  }
  // The second deploy finds the homes that the first one has written.
  for (const via of [plan.via, 1]) expect(deploy(stackOf(plan), { via }).refusal, about).toBe('');
  const placesNow = () => files.map(({ Name }) => hostsOf(mesh, Name));
  if (plan.trouble !== 'failed release' && plan.trouble !== 'stopped')
    expect(idsOf(mesh), about).toEqual(containers);
  if (plan.trouble !== 'failed release') expect(placesNow(), about).toEqual(places);
  expect(homesIn(mesh), about).toMatchObject(homes);
  for (const [path, home] of Object.entries(homesIn(mesh)))
    if (!(path in homes)) expect(hostsWith(mesh, path), `${path} ${about}`).toEqual([home]);

  // No service has lost its way to update, and a folder that had one host keeps it.
  const single = own.filter((path) => hostsWith(mesh, path).length === 1);
  const before = single.map((path) => hostsWith(mesh, path));
  // Otherwise the update waits for a replica whose data is on the lost host (rule C80).
  const allowDowntime = plan.trouble === 'host down';
  expect(deploy(stackOf(plan, 'web:2'), { via: plan.via, allowDowntime }).refusal, about).toBe('');
  runFor(mesh, 60_000);
  const images = mesh.hosts.flatMap(({ engine }) => runningPlans(engine).map(({ image }) => image));
  expect(images.filter((image) => image === 'web:2').length, about).toBeGreaterThanOrEqual(containers.length);
  if (plan.trouble === 'host down') return;
  expect(
    single.map((path) => hostsWith(mesh, path)),
    about,
  ).toEqual(before);
  expect(
    single.map((path) => [homesIn(mesh)[path]]),
    about,
  ).toEqual(before);
});
