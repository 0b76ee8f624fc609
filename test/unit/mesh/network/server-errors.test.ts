/** When status 500 speaks against a release, and which check shoal advises (rules C31, C57). */

import { expect, it } from 'vitest';
import { warningsOf } from '../../../../cli/base/words/end-words.ts';
import { assessProgress } from '../../../../protocol/base/wait/standing.ts';
import { preTrafficCheckOf } from '../../../../protocol/views/queries/pre-traffic-check.ts';
import { listRisks } from '../../../../protocol/views/risks/index.ts';
import { observe } from '../../../../sim/engine/driver.ts';
import { boot, cutPower } from '../../../../sim/machine/host.ts';
import { runUntilTrue } from '../../../../sim/mesh/mesh.ts';
import { lookAt } from '../deploy-and-wait.ts';
import { probedMesh } from '../probed.ts';
import { bind, content, deploying, spec } from '../users.ts';

const EndpointSpec = { Ports: [{ TargetPort: 80, PublishedPort: 8088 }] };
const image = (at: number) => ({ Image: `web${at}:listen-20-80` });
const config = (at: number) => ({ Configs: [{ ConfigName: `code${at}`, File: { Name: '/code' } }] });

it.each<[string, (at: number) => object, ((at: number) => number)?]>([
  ['a variable', () => ({})],
  ['the image', image],
  ['a copied file', config],
  ['a variable, with code in a bind mount', () => ({ Mounts: [bind('/srv/code', { ReadOnly: true })] })],
  ['the image, after its job', image, (at) => at],
  ['the image, after the job of an earlier deploy', image, () => 1],
])('a release that changes %s answers for status 500', async (_, changed, jobVersion) => {
  const { tell, state, run } = probedMesh(1, () => ({ status: 200 }));
  for (const at of [1, 2]) {
    const Labels = jobVersion ? { 'shoal.depends-on': 's_job:service_completed_successfully' } : {};
    const specs = [
      spec('s_web', { ...image(1), Env: [`AT=${at}`], ...changed(at) }, { EndpointSpec, Labels }),
    ];
    if (jobVersion)
      specs.push(spec('s_job', { Image: `job:ok-${jobVersion(at)}` }, { Mode: { ReplicatedJob: {} } }));
    const files = [{ ...content(`code${at}`, `${at}`), kind: 'config' }];
    expect(tell(deploying('s', specs, { files }))).toBe('');
    await run(at === 1 ? 40 : 10);
  }
  const containers = [...state().local.containers.values()].filter((one) => one.state === 'running');
  expect(containers.map((one) => preTrafficCheckOf(state(), one))).toMatchObject([
    null,
    { warmUpMs: 30_000, pages: [{ port: 80, serving: [expect.any(String)] }] },
  ]);
});

it('a release whose front page answers 500 is undone, and the warning says how to allow that', async () => {
  const { tell, state, held, run } = probedMesh(1, (name) => ({ status: name === 'web:1' ? 200 : 500 }));
  for (const Image of ['web:1', 'web:2']) {
    tell(deploying('s', [spec('s_web', { Image }, { EndpointSpec })]));
    await run(40);
  }
  const { services, tasks } = lookAt(state());
  const web = held('s_web')!;
  const standing = assessProgress(
    { result: { id: web.id, service: web.name, result: 'updated', changed: [] }, spec: web.spec },
    services[0],
    tasks,
  );
  expect(warningsOf([standing])).toEqual([
    expect.stringMatching(/has failed.*status 500.*watch_requests: false/),
  ]);
  expect(tasks.map(({ image, state }) => [image, state])).toEqual([['web:1', 'running']]);
});

it.each([
  ['a.test', 200, '/'],
  ['a.test/api', 302, '/api/'],
  ['a.test', 404, undefined],
  ['a.test', 401, undefined],
  ['a.test', 0, undefined],
])('for %s with status %i, the advised check is %s', async (host, status, path) => {
  const { tell, state, run } = probedMesh(1, () => ({ status }));
  tell(deploying('s', [spec('s_web', {}, { Labels: { 'shoal.host': host } })]));
  await run(10);
  const { fix } = listRisks(state()).find(({ kind }) => kind === 'no-check')!;
  expect(/check: (.+)\}/.exec(fix)?.[1]).toBe(path);
});

it('after a reboot, only the rejected version is visited, though no old task serves yet', async () => {
  const { mesh, tell, state, run } = probedMesh(1, () => ({ status: 200 }));
  const host = mesh.hosts[0]!;
  const UpdateConfig = { FailureAction: 'pause' } as const;
  for (const at of [1, 2]) {
    tell(deploying('s', [spec('s_web', { ...image(1), Env: [`AT=${at}`] }, { EndpointSpec, UpdateConfig })]));
    await run(at === 1 ? 40 : 10);
  }
  const containers = () =>
    [...host.engine.containers.values()].filter(({ seen }) => seen.state === 'running');
  const { seen: bad } = containers()[1]!;
  Object.assign(bad, { health: 'unhealthy', probe: 'status 500' });
  observe(host.engine, bad.name);
  await run(15);
  cutPower(host);
  boot(host);
  const again = () => containers().find(({ seen }) => seen.claim === bad.claim);
  runUntilTrue(mesh, 60_000, () => again() !== undefined);
  expect(preTrafficCheckOf(state(), again()!.seen)).toMatchObject({
    isRetry: true,
    warmUpMs: 30_000,
    pages: [{ port: 80 }],
  });
  runUntilTrue(mesh, 60_000, () => containers().length === 2);
  expect(containers().filter(({ seen }) => preTrafficCheckOf(state(), seen))).toEqual([again()]);
});
