/**
 * Asks `whatif` in a simulated mesh, then loses or drains the hosts, and describes both results in the same
 * words.
 */

import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import type { WhatIfReport } from '../../../protocol/base/contract/whatif.ts';
import { DEPENDS_ON_LABEL, JOINED_SERVICES_LABEL } from '../../../protocol/base/formats/labels.ts';
import { createRandom, randomBelow } from '../../../protocol/base/random.ts';
import { simulateScenarios, whatIfScenarios } from '../../../protocol/control/whatif/answer.ts';
import type { ReportedImageCopies } from '../../../protocol/control/whatif/images.ts';
import { isFailure } from '../../../protocol/model/services/find.ts';
import { serviceTasks } from '../../../protocol/views/queries/tasks.ts';
import { cutPower, type Host } from '../../../sim/machine/host.ts';
import {
  alive,
  commandOk,
  deploy,
  hostNamed,
  type Mesh,
  runFor,
  serviceSpec,
  stateOf,
} from '../../../sim/mesh/mesh.ts';
import { hostOf, readyMesh } from '../mesh/scenario.ts';

export const GIB = 1024 ** 3;

export interface Change {
  lose?: string[];
  drain?: string[];
}

export function ask(
  host: Host,
  { lose = [], drain = [] }: Change,
  copies: ReportedImageCopies = new Map(),
): WhatIfReport {
  const questions = whatIfScenarios(stateOf(host), lose, drain);
  if (isFailure(questions)) throw new Error(questions.message);
  const steps = simulateScenarios(stateOf(host), questions, copies);
  for (;;) {
    const step = steps.next();
    if (step.done) return step.value;
  }
}

/** Returns the host of each running task, by the task's name. */
export function placesIn(mesh: Mesh): Record<string, string> {
  const state = stateOf(alive(mesh)[0]!);
  const tasks = [...state.services.values()].flatMap((service) => serviceTasks(state, service));
  return Object.fromEntries(
    tasks.flatMap(({ name, host, state: is }) => (is === 'running' && host ? [[name, host]] : [])),
  );
}

/** Lists the service of each task. Replicas that compete for the last room may win it in any order. */
export const servicesIn = (places: Record<string, string>): string[] =>
  Object.keys(places)
    .map((task) => task.slice(0, task.indexOf('.')))
    .sort();

/** Runs until no task has started or ended for a while. */
function settle(mesh: Mesh, quietMs: number): void {
  for (let before = '', rounds = 0; rounds < 10 && before !== JSON.stringify(placesIn(mesh)); rounds++) {
    before = JSON.stringify(placesIn(mesh));
    runFor(mesh, quietMs);
  }
}

export function carryOut(mesh: Mesh, { lose = [], drain = [] }: Change): void {
  const { massGraceMs } = hostOf(mesh, 1).config.tunables;
  const isMass = lose.length * 2 > alive(mesh).length;
  for (const host of drain)
    commandOk(mesh, alive(mesh)[0]!, { command: 'setAvailability', host, availability: 'drain' });
  for (const name of lose) cutPower(hostNamed(mesh, name)!);
  runFor(mesh, isMass ? massGraceMs + 15_000 : 8_000);
  settle(mesh, 5_000);
}

export interface Comparison {
  answer: WhatIfReport;
  foreseen: Record<string, string>;
  happened: Record<string, string>;
}

export function compare(mesh: Mesh, asked: Host, change: Change): Comparison {
  const foreseen = placesIn(mesh);
  const answer = ask(asked, change);
  for (const { task, to } of answer.cases[0]!.tasks) {
    if (to === null) delete foreseen[task];
    else foreseen[task] = to;
  }
  carryOut(mesh, change);
  return { answer, foreseen, happened: placesIn(mesh) };
}

type Task = ServiceSpec['TaskTemplate'];

export const service = (
  name: string,
  replicas: number,
  task: Partial<Omit<Task, 'ContainerSpec'>> & { ContainerSpec?: Partial<Task['ContainerSpec']> } = {},
  over: Partial<ServiceSpec> = {},
): ServiceSpec =>
  serviceSpec(name, replicas, {
    TaskTemplate: { ...task, ContainerSpec: { Image: 'web:1', ...task.ContainerSpec } },
    ...over,
  });

export const reserving = (gib: number): Pick<Task, 'Resources'> => ({
  Resources: { Reservations: { MemoryBytes: gib * GIB } },
});

export const mounting = (Source: string, more: object = {}) => ({
  ContainerSpec: { Mounts: [{ Type: 'volume', Source, Target: '/data', ...more }] },
});

export const NFS = {
  VolumeOptions: {
    DriverConfig: { Name: 'local', Options: { type: 'nfs', o: 'addr=10.0.0.99', device: ':/srv' } },
  },
};

type Draw = (below: number) => number;

const KINDS: ((name: string, draw: Draw) => ServiceSpec[])[] = [
  (name, draw) => [service(name, 1 + draw(4))],
  (name, draw) => [service(name, 1 + draw(3), reserving(1 + draw(3)))],
  (name, draw) => [service(name, 1 + draw(2), reserving(1 + draw(5)))],
  (name, draw) => [service(name, 2 + draw(3), { Placement: { MaxReplicas: 1 } })],
  (name, draw) => [
    service(name, 1 + draw(2), { Placement: { Constraints: [`node.labels.zone==z${draw(3)}`] } }),
  ],
  (name, draw) => [
    service(name, 2 + draw(3), {
      Placement: { Preferences: [{ Spread: { SpreadDescriptor: 'node.labels.zone' } }] },
    }),
  ],
  (name, draw) => [
    service(
      name,
      1 + draw(3),
      {},
      { EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort: 8000 + draw(2), PublishMode: 'host' }] } },
    ),
  ],
  (name, draw) => [service(name, 1, reserving(draw(2)), { Mode: { Global: {} } })],
  (name, draw) => [service(name, 1 + draw(2), { ...mounting(name), ...reserving(draw(2)) })],
  (name) => [service(name, 1, mounting(name, NFS))],
  (name) => [service(name, 1, { ContainerSpec: { Image: 'job:1' }, RestartPolicy: { Condition: 'none' } })],
  (name, draw) => [
    service(name, 1, mounting(name)),
    service(`${name}-app`, 1 + draw(2), {}, { Labels: { [DEPENDS_ON_LABEL]: `${name}:service_started` } }),
  ],
  (name, draw) => {
    const follower = {
      ...reserving(draw(2)),
      ContainerSpec: { Labels: { [JOINED_SERVICES_LABEL]: `pid=${name}` } },
    };
    const both = [service(name, 1, reserving(draw(3))), service(`${name}-side`, 1, follower)];
    return draw(2) === 0 ? both : both.reverse();
  },
];

/**
 * Makes a mesh with services of many kinds, and chooses the host that answers and a change. A host may be
 * gone already.
 * `isCrowded`: all services reserve memory, about as much as the hosts have after a loss.
 */
export function randomCase(seed: number, isCrowded = false): { mesh: Mesh; asked: Host; change: Change } {
  const random = createRandom(seed);
  const draw: Draw = (below) => randomBelow(random, below);
  const mesh = readyMesh(3 + draw(4), {
    seed,
    memoryBytes: 8 * GIB,
    labels: (index) => ({ zone: `z${index % 3}` }),
    image: (name) => (name === 'job:1' ? { exitMs: 500, exitCode: 0 } : {}),
  });
  for (let number = isCrowded ? 2 * mesh.hosts.length - 2 : 3 + draw(8); number > 0; number--) {
    const name = `s${number}`;
    const crowding = (): ServiceSpec[] => [service(name, 1 + draw(2), reserving(1 + draw(4)))];
    deploy(mesh, hostOf(mesh, 1), ...(isCrowded ? crowding() : KINDS[draw(KINDS.length)]!(name, draw)));
    runFor(mesh, 1_000);
  }
  settle(mesh, 4_000);
  const left = mesh.hosts.map(({ name }) => name);
  const take = (): string => left.splice(draw(left.length), 1)[0]!;
  if (left.length > 3 && draw(3) === 0)
    carryOut(mesh, draw(2) === 0 ? { lose: [take()] } : { drain: [take()] });
  const hosts = left.length > 3 && draw(3) === 0 ? [take(), take()] : [take()];
  const change = draw(3) === 0 ? { drain: hosts } : { lose: hosts };
  return { mesh, asked: alive(mesh)[draw(alive(mesh).length)]!, change };
}
