/** No image depends on one host without a risk that says so (rule N30). */
import { expect, it } from 'vitest';
import { BUILT_IMAGE_ID_LABEL, PULL_POLICY_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { possiblyLocalImages } from '../../../../protocol/control/whatif/images.ts';
import { hostBody } from '../../../../protocol/membership/verdict/view.ts';
import { listRisks } from '../../../../protocol/views/risks/index.ts';
import { boot, cutPower, startAgent } from '../../../../sim/machine/host.ts';
import {
  commandOk,
  deploy,
  type Mesh,
  runFor,
  runUntilTrue,
  serviceSpec,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';
import { ask } from '../../whatif/compare.ts';
import { atRest, hostOf, readyMesh, runningOn } from '../scenario.ts';

const IMAGE = `web:1@sha256:${'a'.repeat(64)}`;
const web = (replicas: number) =>
  serviceSpec('web', replicas, { TaskTemplate: { ContainerSpec: { Image: IMAGE } } });
const atRisk = (mesh: Mesh): string[] =>
  listRisks(stateOf(hostOf(mesh, 1))).flatMap(({ kind, subjects }) =>
    kind === 'single-image' ? subjects : [],
  );

it.each([1, 2, 3, 4, 5, 6])(
  'tasks reach the hosts with the image, and a single one is a risk: seed %i',
  (seed) => {
    const hosts = 3 + (seed % 3);
    const replicas = hosts + (seed % 4);
    const pullMs = 10_000;
    const mesh = readyMesh(hosts, { seed, image: () => ({ missing: true, pullMs }) });
    const holders = mesh.hosts.slice(-1 - (seed % 2));
    for (const { engine } of holders) engine.images.add(IMAGE);
    deploy(mesh, hostOf(mesh, 1), web(replicas));
    // That is enough for one try by each host.
    runUntilTrue(
      mesh,
      hosts * pullMs,
      () => holders.flatMap(runningOn).length === replicas,
      () => 'tasks are missing',
    );
    atRest(mesh, 30_000);
    expect(atRisk(mesh)).toEqual(holders.length === 1 ? ['web'] : []);
  },
);

it('whatif knows of a failed pull, which outlasts a reboot and ends when the registry is back', () => {
  let missing = true;
  const mesh = readyMesh(2, { image: () => ({ missing }) });
  const [holder, other] = [hostOf(mesh, 1), hostOf(mesh, 2)];
  holder.engine.images.add(IMAGE);
  deploy(mesh, holder, web(2));
  runFor(mesh, 20_000);
  cutPower(other);
  boot(other);
  startAgent(other);
  runFor(mesh, 20_000);
  const copies = new Map(
    possiblyLocalImages(stateOf(holder)).map((image) => [image, [{ host: holder.id, hasDigest: true }]]),
  );
  const lost = { outcome: 'no-host', why: expect.stringContaining('h2 has failed to get') };
  expect(ask(holder, { lose: ['h1'] }, copies).cases[0]?.tasks).toMatchObject([lost, lost]);
  expect(atRisk(mesh)).toEqual(['web']);
  missing = false;
  runFor(mesh, 30_000);
  expect(atRisk(mesh)).toEqual([]);
  expect(mesh.hosts.flatMap(({ id }) => hostBody(stateOf(holder), id)?.images ?? [])).toEqual([]);
});

it.each([
  ['is in no registry', { id: 'sha256:1', digests: [] }, {}],
  ['is never pulled', null, { [PULL_POLICY_LABEL]: 'never' }],
])('an image that %s is a risk before any pull fails, until a second host has it', (_what, means, Labels) => {
  const mesh = readyMesh(2, { image: () => ({ means }) });
  deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 1, { Labels }));
  runFor(mesh, 15_000);
  expect(atRisk(mesh)).toEqual(['web']);
  for (const { engine } of mesh.hosts) engine.images.add('web:1');
  runFor(mesh, 70_000);
  expect(atRisk(mesh)).toEqual([]);
});

/** h1 runs both replicas, because h2 has failed to get their image. */
function afterFailedPull(spec = web(2), isMissing = () => true): Mesh {
  const mesh = readyMesh(2, { image: () => ({ missing: isMissing() }) });
  hostOf(mesh, 1).engine.images.add(IMAGE);
  deploy(mesh, hostOf(mesh, 1), spec);
  runFor(mesh, 60_000);
  expect([runningOn(hostOf(mesh, 1)).length, atRisk(mesh)]).toEqual([2, ['web']]);
  return mesh;
}

it('replicas are evened out soon after the registry is back', () => {
  let isMissing = true;
  const mesh = afterFailedPull(web(2), () => isMissing);
  isMissing = false;
  runFor(mesh, 60_000);
  expect(mesh.hosts.map((host) => runningOn(host).length)).toEqual([1, 1]);
});

it('a host that a new constraint rules out ends its pulls and the risk', () => {
  const mesh = afterFailedPull();
  const TaskTemplate = { ...web(2).TaskTemplate, Placement: { Constraints: ['node.hostname==h1'] } };
  deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 2, { TaskTemplate }));
  runFor(mesh, 30_000);
  const { failedPulls } = hostOf(mesh, 2).engine;
  failedPulls.clear();
  runFor(mesh, 60_000);
  expect([atRisk(mesh), [...failedPulls]]).toEqual([[], []]);
});

it('a host writes nothing while it fails to get a spare copy for a stopped service', () => {
  const ContainerSpec = { Image: IMAGE, Labels: { [BUILT_IMAGE_ID_LABEL]: `sha256:${'b'.repeat(64)}` } };
  const mesh = afterFailedPull(serviceSpec('web', 2, { TaskTemplate: { ContainerSpec } }));
  commandOk(mesh, hostOf(mesh, 1), { command: 'stop', names: ['web'] });
  runFor(mesh, 30_000);
  const other = hostOf(mesh, 2);
  const record = hostBody(stateOf(other), other.id);
  other.engine.failedPulls.clear();
  runFor(mesh, 70_000);
  expect(other.engine.failedPulls).toContain(IMAGE);
  expect(hostBody(stateOf(other), other.id)).toBe(record);
});
