/** A command ends well only if its release runs: the rules of its wait, against a simulated mesh. */
import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { cutPower } from '../../../../sim/machine/host.ts';
import { commandOk, runFor } from '../../../../sim/mesh/mesh.ts';
import { deployAndWait } from '../deploy-and-wait.ts';
import { AFTER_MIGRATION, imagesOf, infoOf, release, releaseMesh, service, shop } from '../releases.ts';
import { hostOf } from '../scenario.ts';

/** The command does not wait for the old tasks that have stood by. */
const OLD_TASKS_STOP_MS = 4_000;

it('a first deploy watches tasks without a health check, also when it is repeated', () => {
  const mesh = releaseMesh(2);
  expect(deployAndWait(mesh, [service('db:slow-1')]).seconds).toBeLessThan(4);
  const good = deployAndWait(mesh, [service('web:1')], { timeoutMs: 2_000 });
  expect(good).toMatchObject({ isGood: true, seconds: expect.toSatisfy((s: number) => s > 5) });
  expect(deployAndWait(mesh, [service('web:1')]).seconds).toBeLessThan(1);
  for (let time = 0; time < 2; time++)
    expect(deployAndWait(mesh, [service('bad:fail-3')], { timeoutMs: 10_000 }).isGood).toBe(false);
});

it('a first task that fails and then outlasts the watch is good', () => {
  let starts = 0;
  const mesh = releaseMesh(1, { image: () => (starts === 0 ? { exitMs: 1_000, exitCode: 1 } : {}) });
  const mend = (): void => {
    runFor(mesh, 4_000);
    starts = 1;
  };
  expect(deployAndWait(mesh, [service('web:1')], {}, mend).isGood).toBe(true);
  expect(hostOf(mesh, 1).engine.started.length).toBeGreaterThan(1);
});

it.each([
  ['a failing migration', shop('fail-15', '2'), /migrate:fail-15 says why/],
  ['a crash at once', shop('ok-2', 'fail-0.2'), /app:fail-0.2 says why/],
  ['a crash after 8 s', shop('ok-2', 'fail-8'), /app:fail-8 says why/],
])('%s ends the wait badly with its cause, and the next good release ends it well', (_, bad, cause) => {
  const mesh = releaseMesh(2);
  expect(deployAndWait(mesh, shop('ok-1', '1')).isGood).toBe(true);
  for (let time = 0; time < 2; time++)
    expect(deployAndWait(mesh, bad)).toMatchObject({ isGood: false, text: expect.stringMatching(cause) });
  expect(imagesOf(mesh, 'app').filter((image) => image === 'app:1')).toHaveLength(2);
  expect(deployAndWait(mesh, shop('ok-3', '3'), { timeoutMs: 10_000 }).isGood).toBe(true);
  runFor(mesh, OLD_TASKS_STOP_MS);
  expect(imagesOf(mesh, 'app')).toEqual(['app:3', 'app:3']);
});

it('waits for a long migration, unless it was given a timeout', () => {
  const mesh = releaseMesh(1);
  expect(deployAndWait(mesh, shop('ok-90', '1', 1)).isGood).toBe(true);
  expect(deployAndWait(mesh, shop('ok-91', '1', 1), { timeoutMs: 20_000 }).isGood).toBe(false);
});

it.each(['update', 'remove'])('ends badly when another command comes to %s the service', (what) => {
  const mesh = releaseMesh(2);
  deployAndWait(mesh, [service('web:1')]);
  const other = (): void =>
    void commandOk(
      mesh,
      hostOf(mesh, 2),
      what === 'update'
        ? { command: 'update', service: 'web', change: { image: 'web:3' } }
        : { command: 'removeServices', services: ['web'] },
    );
  expect(deployAndWait(mesh, [service('web:2')], {}, other)).toMatchObject({
    isGood: false,
    text: expect.stringContaining('another command has'),
  });
});

it('a repeated deploy ends badly if the update that it finds under way goes back', () => {
  const mesh = releaseMesh(1);
  const web = (image: string): ServiceSpec[] => [
    { ...service(image), UpdateConfig: { FailureAction: 'rollback' } },
  ];
  deployAndWait(mesh, web('web:1'));
  release(mesh, hostOf(mesh, 1), web('web:fail-8'));
  expect(deployAndWait(mesh, web('web:fail-8')).isGood).toBe(false);
});

it('gives up on an awaited job that fails again and again', () => {
  const mesh = releaseMesh(1);
  const job = service('migrate:fail-5');
  job.TaskTemplate.RestartPolicy = { Condition: 'on-failure', Delay: 1e9 };
  const { isGood, seconds } = deployAndWait(mesh, [job, service('app:1', 1, AFTER_MIGRATION)]);
  expect({ isGood, isInTime: seconds < 150 }).toEqual({ isGood: false, isInTime: true });
});

it("the update of a job that has failed names the job's last line", () => {
  const mesh = releaseMesh(1);
  deployAndWait(mesh, [service('migrate:ok-1')]);
  deployAndWait(mesh, [service('migrate:fail-1')]);
  runFor(mesh, 2_000);
  expect(infoOf(mesh, 'migrate')?.progress).toMatch(/migrate:fail-1 says why/);
});

it('a good deploy names a global service without a host, and a job that has not ended', () => {
  const mesh = releaseMesh(1);
  const nowhere = { ...service('gpu:1'), Mode: { Global: {} } };
  nowhere.TaskTemplate.Placement = { Constraints: ['node.labels.gpu==yes'] };
  const specs = [
    nowhere,
    service('migrate:fail-60'),
    service('migrate2:ok-1'),
    service('web:1'),
    service('off:1', 0),
  ];
  expect(deployAndWait(mesh, specs)).toMatchObject({
    isGood: true,
    notes: [
      expect.stringMatching(/^gpu is not running anywhere/),
      expect.stringMatching(/^migrate has not finished/),
    ],
  });
});

it.each<[string, (spec: ServiceSpec) => ServiceSpec]>([
  ['a global service', (spec) => ({ ...spec, Mode: { Global: {} } })],
  ['no replicas', (spec) => ({ ...spec, Mode: { Replicated: { Replicas: 0 } } })],
  [
    'a host port',
    (spec) => ({
      ...spec,
      EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort: 81, PublishMode: 'host' }] },
    }),
  ],
  [
    'a volume',
    (spec) => {
      const Mounts = [{ Type: 'volume', Source: 'data', Target: '/data' }];
      const TaskTemplate = { ContainerSpec: { ...spec.TaskTemplate.ContainerSpec, Mounts } };
      return { ...spec, TaskTemplate, Mode: { Replicated: { Replicas: 1 } } };
    },
  ],
  [
    'restart: true',
    (spec) => ({ ...spec, Labels: service('app:1', 1, `${AFTER_MIGRATION}:restart`).Labels }),
  ],
])('good releases behind a job of two replicas end well: %s', (_, change) => {
  const mesh = releaseMesh(2);
  for (const [job, app] of ['11', '22', '32']) {
    const specs = [change(service(`app:${app}`, 2, AFTER_MIGRATION)), service(`migrate:ok-${job}`, 2)];
    const { isGood, text } = deployAndWait(mesh, specs);
    expect(isGood, text).toBe(true);
    runFor(mesh, OLD_TASKS_STOP_MS);
    expect(imagesOf(mesh, 'app').filter((image) => image !== `app:${app}`)).toEqual([]);
  }
});

it.each(['drained', 'lost'])('a good release ends well although its host is %s during the watch', (how) => {
  const mesh = releaseMesh();
  const files = (tag: string): ServiceSpec[] => {
    const web = service(`web:${tag}`, 2);
    web.TaskTemplate.Placement = { Constraints: ['node.hostname!=h1'] };
    return [web];
  };
  deployAndWait(mesh, files('1'));
  const { isGood, text } = deployAndWait(mesh, files('2'), {}, () => {
    runFor(mesh, 4_000);
    const host = mesh.hosts.find(({ engine }) =>
      [...engine.containers.values()].some(({ plan }) => plan.image === 'web:2'),
    )!;
    if (how === 'lost') cutPower(host);
    else
      commandOk(mesh, hostOf(mesh, 1), {
        command: 'setAvailability',
        host: host.name,
        availability: 'drain',
      });
  });
  expect(isGood, text).toBe(true);
  runFor(mesh, 5_000);
  expect(imagesOf(mesh, 'web')).toEqual(['web:2', 'web:2']);
});

it.each(['22', '21', '12'])('a service in the network of another one is updated with it: %s', (tags) => {
  const mesh = releaseMesh(2);
  for (const [vpn, tag] of ['11', tags]) {
    const app = service(`app:${tag}`, 1, 'vpn:service_started:restart');
    app.TaskTemplate.ContainerSpec.Labels = { 'shoal.joins': 'network=vpn' };
    const { isGood, text } = deployAndWait(mesh, [app, service(`vpn:${vpn}`)]);
    expect(isGood, text).toBe(true);
    runFor(mesh, 4_000);
    expect([...imagesOf(mesh, 'vpn'), ...imagesOf(mesh, 'app')]).toEqual([`vpn:${vpn}`, `app:${tag}`]);
  }
});

it.each(['rollback', 'continue', 'pause'] as const)(
  'with failure_action %s a late crash ends badly, and the former files end well',
  (FailureAction) => {
    const mesh = releaseMesh(1);
    const files = (tag: string) => [
      { ...service(`web:${tag}`, 2), UpdateConfig: { FailureAction, MaxFailureRatio: 0.5 } },
    ];
    deployAndWait(mesh, files('1'));
    expect(deployAndWait(mesh, files('fail-8')).isGood).toBe(false);
    const { isGood, text } = deployAndWait(mesh, files('1'));
    expect(isGood, text).toBe(true);
  },
);
