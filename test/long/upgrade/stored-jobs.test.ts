/**
 * An upgrade runs no stored service again and replaces none, whatever makes it a job or not.
 * The core of the previous release stores the services on simulated hosts, and today's core starts from their
 * disks.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, it } from 'vitest';
import type { ServiceInBackup } from '../../../protocol/base/contract/backup.ts';
import type { ServiceMode, ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { DEPENDS_ON_LABEL, RUN_POLICY_LABEL, SCHEDULE_LABEL } from '../../../protocol/base/formats/labels.ts';
import type { Command } from '../../../protocol/base/input.ts';
import * as todaysHost from '../../../sim/machine/host.ts';
import * as todaysMesh from '../../../sim/mesh/mesh.ts';
import { REPO } from '../../hosts/agent.ts';
import { loadPrevious } from '../../previous.ts';

type Core = typeof todaysHost & typeof todaysMesh;
type Mesh = todaysMesh.Mesh;

const today: Core = { ...todaysHost, ...todaysMesh };
let previous: Core;

beforeAll(() => {
  previous = loadPrevious('sim/machine/host.ts', 'sim/mesh/mesh.ts');
});

const MODES: Record<string, ServiceMode> = {
  replicated: { Replicated: { Replicas: 1 } },
  global: { Global: {} },
  job: { ReplicatedJob: { MaxConcurrent: 1, TotalCompletions: 1 } },
  globaljob: { GlobalJob: {} },
};
const RESTARTS = ['unset', 'none', 'on-failure', 'any'] as const;
const RUNS = ['unset', 'once', 'changed', 'always'];
const SCHEDULES = ['unset', 'yearly'];
const PROGRAMS = {
  'ends well': { exitMs: 8_000, exitCode: 0 },
  fails: { exitMs: 8_000, exitCode: 1 },
  'runs on': {},
};

function* combinations(): Generator<ServiceSpec> {
  for (const [mode, Mode] of Object.entries(MODES))
    for (const Condition of RESTARTS)
      for (const runs of RUNS)
        for (const schedule of SCHEDULES)
          yield {
            Name: [mode, Condition, runs, schedule].join('-'),
            Mode,
            Labels: runs === 'unset' ? {} : { [RUN_POLICY_LABEL]: runs },
            TaskTemplate: {
              ContainerSpec: {
                Image: 'program:1',
                Labels: schedule === 'unset' ? {} : { [SCHEDULE_LABEL]: '0 0 1 7 *' },
              },
              RestartPolicy: Condition === 'unset' ? undefined : { Condition, MaxAttempts: 1 },
            },
          };
}

/** The services of the stored backup that need no file or volume, for any host. */
function backedUp(): ServiceSpec[] {
  const file = readFileSync(join(REPO, 'test/cli/stored/0.7.0/backup.json'), 'utf8');
  const services: ServiceInBackup[] = JSON.parse(file).backup.services;
  return services
    .filter(({ spec }) => !spec.TaskTemplate.ContainerSpec.Mounts && !spec.Labels?.['shoal.exposed'])
    .map(({ spec }) => ({ ...spec, TaskTemplate: { ...spec.TaskTemplate, Placement: {} } }));
}

const waitingFor = ({ Name }: ServiceSpec): ServiceSpec => ({
  Name: `after-${Name}`,
  Labels: { [DEPENDS_ON_LABEL]: `${Name}:service_completed_successfully` },
  TaskTemplate: { ContainerSpec: { Image: 'web:1' } },
});

function isAccepted(core: Core, mesh: Mesh, command: Command): boolean {
  const answer = core.command(mesh, mesh.hosts[0]!, command);
  core.runUntilTrue(mesh, 10_000, () => answer.result !== null);
  return answer.result?.ok === true;
}

const deploying = (services: ServiceSpec[]): Command => ({ command: 'deploy', stack: null, services });

/** Lists the services that start a container because of `act`, or get another version. */
function disturbedBy(core: Core, mesh: Mesh, act: () => void): string[] {
  const versions = () => [...core.stateOf(mesh.hosts[0]!).services.values()];
  const before = new Set(versions().map(({ generation, id }) => id + generation));
  const counts = mesh.hosts.map(({ engine }) => engine.started.length);
  act();
  core.runFor(mesh, 90_000);
  const started = mesh.hosts.flatMap(({ engine }, at) => engine.started.slice(counts[at]));
  const renewed = versions().filter(({ generation, id }) => !before.has(id + generation));
  const facts = [
    ...started.map(({ name }) => `${name.split('.')[0]} starts`),
    ...renewed.map(({ name }) => `${name} is renewed`),
  ];
  return [...new Set(facts)].sort();
}

function restartAgents(core: Core, mesh: Mesh): void {
  for (const host of mesh.hosts) {
    previous.killAgent(host);
    core.startAgent(host);
    core.runFor(mesh, 10_000);
  }
}

const CASES = Object.entries(PROGRAMS).flatMap(([does, program]) =>
  [false, true].map((isAwaited) => ({ does, program, isAwaited })),
);

it.each(CASES)('leaves a service alone that $does, awaited: $isAwaited', ({ does, program, isAwaited }) => {
  const mesh = previous.createMesh({ hosts: 2, image: (name) => (name.startsWith('web') ? {} : program) });
  previous.runFor(mesh, 10_000);
  const files = [...combinations()].map((spec) => (isAwaited ? [spec, waitingFor(spec)] : [spec]));
  // A schedule needs a job mode, and excludes `runs`.
  const stored = files.filter((file) => isAccepted(previous, mesh, deploying(file)));
  expect(stored.length).toBeGreaterThanOrEqual(64);
  previous.commandOk(mesh, mesh.hosts[0]!, deploying(backedUp()));
  const all = [...stored.flat(), ...backedUp()];
  for (const { Name } of all.filter((spec) => spec.TaskTemplate.ContainerSpec.Labels?.[SCHEDULE_LABEL]))
    previous.commandOk(mesh, mesh.hosts[0]!, { command: 'runJob', service: Name });
  previous.runFor(mesh, 90_000);

  // Restart policies and `runs: always` start containers in any release, so the previous one shows what is
  // usual.
  const round = (core: Core) => ({
    restart: disturbedBy(core, mesh, () => restartAgents(core, mesh)),
    deploy: disturbedBy(core, mesh, () => core.commandOk(mesh, mesh.hosts[0]!, deploying(all))),
  });
  const usual = round(previous);
  const restartsForEver =
    /^((replicated|global)-unset-unset-unset|seeded_app|shop_changed|shop_everywhere) starts$/;
  if (does === 'ends well') expect(usual.restart.filter((fact) => !restartsForEver.test(fact))).toEqual([]);
  if (does === 'runs on') expect(usual.restart).toEqual([]);
  expect(round(today)).toEqual(usual);
});
