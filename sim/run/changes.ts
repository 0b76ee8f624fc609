/**
 * The law of guarded changes (rule C52). Operators of a connected mesh give random commands that compete for
 * a few ports and domains. Whenever a guard then finds a fault in the services, the answer to some command
 * must have warned of it.
 */

import { parseAddressRange } from '../../protocol/base/addresses/range.ts';
import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import { DEPENDS_ON_LABEL, DOMAINS_LABEL } from '../../protocol/base/formats/labels.ts';
import { type DomainRoute, readDomainRoutes } from '../../protocol/base/formats/route.ts';
import { STACK_LABEL } from '../../protocol/base/formats/spec.ts';
import type { Command } from '../../protocol/base/input.ts';
import { createRandom, randomBelow } from '../../protocol/base/random.ts';
import type { State } from '../../protocol/base/state.ts';
import { GUARDS } from '../../protocol/control/guards/index.ts';
import { withoutYieldedAddresses } from '../../protocol/model/services/owners.ts';
import { upcomingSpecs } from '../../protocol/model/services/releases/way-back.ts';
import type { ImageModel } from '../engine/engine.ts';
import { command, createMesh, runFor, runUntilTrue, stateOf } from '../mesh/mesh.ts';

type Choose = <T>(...choices: T[]) => T;

const STACKS = ['a', 'b', 'c'];
const COMMANDS = 40;

function image(name: string): Partial<ImageModel> {
  if (name.startsWith('job')) return { exitMs: 3_000, exitCode: 0 };
  return name.startsWith('crash') ? { exitMs: 1_500, exitCode: 1 } : {};
}

/** The web service may wait for the job, and may crash and roll back by itself. */
function drawStack(pick: Choose, stack: string, version: number): ServiceSpec[] {
  const port = pick(null, 8080, 8081);
  const domain = pick(null, null, 'one.test:80');
  const waits = pick<Record<string, string>>(
    {},
    { [DEPENDS_ON_LABEL]: `${stack}_job:service_completed_successfully` },
  );
  const job: ServiceSpec = {
    Name: `${stack}_job`,
    Labels: { [STACK_LABEL]: stack },
    TaskTemplate: { ContainerSpec: { Image: `job:${version}` }, RestartPolicy: { Condition: 'none' } },
  };
  const web: ServiceSpec = {
    Name: `${stack}_web`,
    Labels: { [STACK_LABEL]: stack, ...waits },
    TaskTemplate: {
      ContainerSpec: {
        Image: `${pick('web', 'web', 'crash')}:${version}`,
        Labels: domain === null ? {} : { [DOMAINS_LABEL]: domain },
      },
    },
    UpdateConfig: { FailureAction: pick('pause', 'rollback') },
    EndpointSpec: {
      Ports: port === null ? [] : [{ TargetPort: 80, PublishedPort: port, PublishMode: 'ingress' }],
    },
  };
  return [job, web];
}

function drawCommand(pick: Choose, version: number): Command {
  const stack = pick(...STACKS);
  const service = `${stack}_web`;
  const services = drawStack(pick, stack, version);
  const deploy: Command = { command: 'deploy', stack, services };
  const rare = pick<Command>(
    { command: 'deploy', stack: null, services, exact: true },
    { command: 'expose', service, routes: readDomainRoutes('one.test:80') as DomainRoute[] },
    { command: 'update', service, change: { image: `web:${version}` } },
    { command: 'removeStack', stack },
  );
  const rollback = pick<Command>(
    { command: 'rollback', service },
    { command: 'rollbackStack', stack, force: true },
  );
  return pick<Command>(deploy, deploy, deploy, rollback, rollback, rare);
}

/**
 * Asks every guard about every service as it is now. A release that has returned yields its addresses to
 * other stacks (rule E28).
 */
function faultsIn(state: State): string[] {
  const faults = [...state.services.values()].flatMap((held) => {
    const spec = withoutYieldedAddresses(state, held, held.spec);
    return GUARDS.flatMap(([guard]) => guard(state, { origin: 'update', services: [{ held, spec }] }));
  });
  return faults.map(({ message }) => message);
}

/**
 * Plays one seed. Returns the commands and the faults that nobody was warned of, or nothing if the law holds.
 */
export function playChanges(seed: number): string[] {
  const random = createRandom(seed);
  const pick: Choose = (...choices) => choices[randomBelow(random, choices.length)]!;
  const mesh = createMesh({ hosts: 2, seed, image, range: parseAddressRange('10.208.0.0/21') ?? undefined });
  runFor(mesh, 10_000);
  const story: string[] = [];
  let isWarned = false;
  for (let version = 1; version <= COMMANDS; version++) {
    const host = pick(...mesh.hosts);
    const drawn = drawCommand(pick, version);
    const answer = command(mesh, host, drawn);
    runUntilTrue(mesh, 5_000, () => answer.result !== null);
    story.push(`${JSON.stringify(drawn)}: ${JSON.stringify(answer.result)}`);
    isWarned ||=
      answer.result?.ok === true && JSON.stringify(answer.result.data).includes('belongs to service');
    runFor(mesh, pick(500, 500, 8_000));
    const faults = faultsIn(stateOf(host));
    if (faults.length > 0 && !isWarned) return [...story, ...faults];
    if (faults.length === 0 && !hasUpcoming(stateOf(host))) isWarned = false;
  }
  return [];
}

/** A fault that was warned of may come back with a release that waits, or with an automatic rollback. */
const hasUpcoming = (state: State): boolean =>
  [...state.services.values()].some((service) => upcomingSpecs(service).length > 0);
