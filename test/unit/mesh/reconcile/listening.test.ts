/** A release must listen if the one before it did (rule C57). */

import { expect, it } from 'vitest';
import { servingClaim } from '../../../../protocol/auction/slots/slots.ts';
import { parseAddressRange } from '../../../../protocol/base/addresses/range.ts';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import {
  DOMAINS_LABEL,
  LISTEN_PORTS_LABEL,
  UNHEALTHY_POLICY_LABEL,
} from '../../../../protocol/base/formats/labels.ts';
import { slotOf } from '../../../../protocol/base/slot.ts';
import { backendOf } from '../../../../protocol/network/overlay/backends.ts';
import { overallStatus } from '../../../../protocol/views/overview/status.ts';
import { commandOk, type Mesh, runFor, stateOf } from '../../../../sim/mesh/mesh.ts';
import { deployAndWait } from '../deploy-and-wait.ts';
import { imagesOf, infoOf, release, releaseMesh, service } from '../releases.ts';
import { hostOf } from '../scenario.ts';

type More = Partial<ServiceSpec>;

const GOOD = 'app:listen-1-80-81';
const DEAF = 'app:listen-0';
const ROLLBACK: More = { UpdateConfig: { FailureAction: 'rollback' } };
const exposing = (ports: string): More => ({ Labels: { [LISTEN_PORTS_LABEL]: ports } });
const first = (mesh: Mesh) => stateOf(hostOf(mesh, 1));

function app(Image: string, more: More = {}, container: object = {}, replicas = 2): ServiceSpec[] {
  return [{ ...service(Image, replicas), ...more, TaskTemplate: { ContainerSpec: { Image, ...container } } }];
}

function running(specs: ServiceSpec[]): Mesh {
  // Without the overlay network, a domain does not reach the tasks of other hosts, which fails a deploy.
  const mesh = releaseMesh(2, { range: parseAddressRange('10.208.0.0/21')! });
  expect(deployAndWait(mesh, specs).isGood).toBe(true);
  return mesh;
}

it.each<[string, string, More, string]>([
  ['no port', DEAF, {}, 'any port'],
  ['`expose`', 'app:listen-1-80', exposing('70-90'), 'port 81'],
  ['a domain', 'app:listen-1-81', { Labels: { [DOMAINS_LABEL]: 'http://a.test' } }, 'port 80'],
  ['`ports`', DEAF, { EndpointSpec: { Ports: [{ TargetPort: 81, PublishedPort: 8081 }] } }, 'port 81'],
])('a release with %s that does not listen is rolled back, each time', (_, image, more, missing) => {
  const mesh = running(app(GOOD, { ...more, ...ROLLBACK }));
  for (let time = 0; time < 2; time++) {
    const { isGood, text } = deployAndWait(mesh, app(image, { ...more, ...ROLLBACK }));
    expect(isGood).toBe(false);
    expect(text).toMatch(
      new RegExp(`rolled back.*did not listen on ${missing} within 12\\d s.*start_period.*expose`),
    );
    runFor(mesh, 5_000);
    expect(imagesOf(mesh, 'app')).toEqual([GOOD, GOOD]);
  }
});

it.each<[string, ServiceSpec[]]>([
  ['starts in 90 s', app('app:listen-90-80', exposing('80'))],
  [
    'starts within its start period',
    app('app:listen-240-80', {}, { Healthcheck: { Test: ['NONE'], StartPeriod: 200e9 } }),
  ],
  ['has another port', app('app:listen-1-90', exposing('90'))],
  ['names a port that was never used', app('app:listen-1-80', exposing('80,443'))],
  ['says that it no longer listens', app(DEAF, exposing('none'))],
  ['has a health check', app(DEAF, {}, { Healthcheck: { Test: ['CMD', 'true'] } })],
  ['needs 150 s for a check without a start period in the file', [service('app:slow-150')]],
  ['runs where its ports cannot be seen', app('app:2')],
])('a release is good that %s', (_, specs) => {
  expect(deployAndWait(running(app(GOOD)), specs).isGood).toBe(true);
});

it('the old tasks get all requests during a slow start, which is no problem', () => {
  const more = { Labels: { [DOMAINS_LABEL]: 'http://a.test' } };
  const mesh = running(app(GOOD, more));
  const backend = () => backendOf(first(mesh), infoOf(mesh, 'app')!.id, 80)?.to;
  const before = backend();
  release(mesh, hostOf(mesh, 1), app(DEAF, more));
  runFor(mesh, 115_000);
  expect(backend()).toEqual(before);
  expect(infoOf(mesh, 'app')?.progress).toBe('waiting until the new app.1 is listening');
  expect(overallStatus(first(mesh)).troubles).toEqual([]);
  runFor(mesh, 60_000);
  expect(overallStatus(first(mesh)).isWell).toBe(false);
});

it('a worker need not listen, nor does a rollback to it', () => {
  const mesh = running(app(`${DEAF}a`));
  expect(deployAndWait(mesh, app(DEAF)).isGood).toBe(true);
  expect(deployAndWait(mesh, app(GOOD)).isGood).toBe(true);
  commandOk(mesh, hostOf(mesh, 1), { command: 'rollback', service: 'app' });
  runFor(mesh, 260_000);
  expect(imagesOf(mesh, 'app')).toEqual([DEAF, DEAF]);
});

it.each<More>([{}, { UpdateConfig: { Order: 'stop-first' } }])(
  'a bad release excuses no later one: %j',
  (more) => {
    const mesh = running(app(GOOD, more));
    const outcomes = [DEAF, `${DEAF}b`, GOOD, DEAF].map(
      (image) => deployAndWait(mesh, app(image, more)).isGood,
    );
    expect(outcomes).toEqual([false, false, true, false]);
  },
);

it.each<More>([{}, ROLLBACK, { UpdateConfig: { FailureAction: 'pause' } }])(
  'the advised `expose: []` works: %j',
  (more) => {
    const mesh = running(app(GOOD, more));
    expect(deployAndWait(mesh, app(DEAF, more)).isGood).toBe(false);
    runFor(mesh, 20_000);
    expect(deployAndWait(mesh, app(DEAF, { ...more, ...exposing('none') }))).toMatchObject({ isGood: true });
  },
);

it.each<Record<string, string>>([{}, { [UNHEALTHY_POLICY_LABEL]: 'restart' }])(
  'a task that writes a volume is left running: %j',
  (Labels) => {
    const Mounts = [{ Type: 'volume', Source: 'data', Target: '/data' }];
    const db = (image: string) => app(image, { ...ROLLBACK, Labels }, { Mounts }, 1);
    const mesh = running(db(GOOD));
    const { isGood, text } = deployAndWait(mesh, db('app:listen-300-80'));
    expect([isGood, text]).toEqual([false, expect.stringContaining('did not listen')]);
    runFor(mesh, 60_000);
    expect(overallStatus(first(mesh)).troubles.map((one) => one.text)).toContain('app.1 is not listening');
    runFor(mesh, 220_000);
    expect(mesh.hosts.flatMap(({ engine }) => engine.started)).toHaveLength(2);
    expect(infoOf(mesh, 'app')).toMatchObject({ update: null, running: 1, wentBack: false });
  },
);

it('a task that lacks one of its ports serves the other one if no old task is left', () => {
  const more: More = {
    Labels: { [DOMAINS_LABEL]: 'http://a.test', [LISTEN_PORTS_LABEL]: '81' },
    UpdateConfig: { Order: 'stop-first' },
  };
  const mesh = running(app(GOOD, more, {}, 1));
  release(mesh, hostOf(mesh, 1), app('app:listen-1-80', more, {}, 1));
  runFor(mesh, 20_000);
  expect(infoOf(mesh, 'app')?.running).toBe(0);
  expect(backendOf(first(mesh), infoOf(mesh, 'app')!.id, 80)?.to).toHaveLength(1);
});

it('a slow start is no problem either if the old task has stopped first', () => {
  const more: More = { UpdateConfig: { Order: 'stop-first' } };
  const mesh = running(app(GOOD, more));
  release(mesh, hostOf(mesh, 1), app(DEAF, more));
  runFor(mesh, 100_000);
  expect(overallStatus(first(mesh)).troubles).toEqual([]);
});

it('replicas that a release adds must listen too', () => {
  const mesh = running(app(GOOD, {}, {}, 1));
  release(mesh, hostOf(mesh, 1), app(DEAF, {}, {}, 3));
  runFor(mesh, 30_000);
  expect(infoOf(mesh, 'app')?.running).toBe(1);
});

it('a rollback gets no requests before it listens', () => {
  const slow = 'app:listen-90-80';
  const mesh = running(app(slow, {}, {}, 1));
  runFor(mesh, 120_000);
  expect(deployAndWait(mesh, app(GOOD, {}, {}, 1)).isGood).toBe(true);
  const serving = () => servingClaim(first(mesh), slotOf(infoOf(mesh, 'app')!.id, '1'))?.body.image;
  commandOk(mesh, hostOf(mesh, 1), { command: 'rollback', service: 'app' });
  runFor(mesh, 70_000);
  expect([serving(), infoOf(mesh, 'app')?.isWatched]).toEqual([GOOD, true]);
  runFor(mesh, 50_000);
  expect(serving()).toBe(slow);
});
