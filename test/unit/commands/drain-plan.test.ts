/** The dry run of a drain with data also says what becomes of the tasks without volumes. */
import { expect, it } from 'vitest';
import { changeEffects } from '../../../cli/base/words/change-effects.ts';
import type { ChangePlan } from '../../../protocol/base/contract/change-plans.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { AUTOSCALE_LABEL, JOINED_SERVICES_LABEL } from '../../../protocol/base/formats/labels.ts';
import { dryRunDrainMoves } from '../../../protocol/control/commands/data-plans.ts';
import { serviceTasks } from '../../../protocol/views/queries/tasks.ts';
import { commandOk, runFor, stateOf } from '../../../sim/mesh/mesh.ts';
import { release, releaseMesh, service } from '../mesh/releases.ts';
import { hostOf } from '../mesh/scenario.ts';

const WEB = service('web:1', 2);
const withTask = (spec: ServiceSpec, more: object): ServiceSpec => ({
  ...spec,
  TaskTemplate: { ...spec.TaskTemplate, ...more },
});
const SIDECAR = withTask(service('vpn:1', 2), {
  ContainerSpec: { Image: 'vpn:1', Labels: { [JOINED_SERVICES_LABEL]: 'network=web' } },
});

/** The services, and what the plan must say. */
const KINDS: Record<string, [ServiceSpec[], string]> = {
  replicated: [[WEB], 'web.1, web.2 will be replaced'],
  'stop-first': [[{ ...WEB, UpdateConfig: { Order: 'stop-first' } }], 'The new container starts first'],
  autoscaled: [[{ ...WEB, Labels: { [AUTOSCALE_LABEL]: 'max=4' } }], 'will be replaced'],
  global: [[{ ...WEB, Mode: { Global: {} } }], '1 of 2 tasks keep serving'],
  'with a sidecar': [[WEB, SIDECAR], 'vpn.1, vpn.2 will be replaced'],
  'tied to the host': [
    [withTask(WEB, { Placement: { Constraints: ['node.hostname==h2'] } })],
    'web does not answer',
  ],
  'a running job': [[{ ...WEB, Mode: { ReplicatedJob: {} } }], 'The run in progress finishes first'],
};

it.each(Object.entries(KINDS))('a service that is %s', (_, [services, said]) => {
  const mesh = releaseMesh(2);
  const [h1, h2] = [hostOf(mesh, 1), hostOf(mesh, 2)];
  function set(host: string, availability: 'active' | 'pause' | 'drain'): void {
    commandOk(mesh, h1, { command: 'setAvailability', host, availability, confirm: 'all' });
    runFor(mesh, availability === 'drain' ? 60_000 : 1_000);
  }
  const running = () =>
    [...stateOf(h1).services.values()]
      .flatMap((one) => serviceTasks(stateOf(h1), one))
      .flatMap(({ name, host, state }) => (state === 'running' ? `${name} ${host}` : []));
  // All replicas begin on h2.
  if (!services[0]!.Mode?.Global) set(h1.id, 'pause');
  release(mesh, h1, services, 100);
  runFor(mesh, 15_000);
  set(h1.id, 'active');

  const { changes } = stateOf(h1).table;
  const plan = dryRunDrainMoves(stateOf(h1), h2.id) as ChangePlan;
  expect(stateOf(h1).table.changes).toBe(changes);
  expect(JSON.stringify(changeEffects(plan))).toContain(said);
  set(h2.id, 'drain');
  const planned = plan.services.flatMap(({ tasks }) => tasks).filter(({ to }) => to !== null);
  expect(planned.map(({ task, to }) => `${task} ${to}`).sort()).toEqual(running().sort());
});
