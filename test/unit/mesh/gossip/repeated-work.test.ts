/** Hosts do not repeat work that others have done, or that one step does for all (rules R22, C16, C24). */
import { expect, it } from 'vitest';
import { emptyCandidate, singleTaskRequest } from '../../../../protocol/auction/candidates/candidates.ts';
import { dependsOnOtherTasks, filterRefusal } from '../../../../protocol/auction/filters/index.ts';
import { fateOf } from '../../../../protocol/control/deploys/fate.ts';
import { applyRows } from '../../../../protocol/gossip/apply.ts';
import { countFloodedRows } from '../../../../protocol/gossip/burst.ts';
import { publishHost } from '../../../../protocol/membership/verdict/self.ts';
import { addHost, deploy, runFor, serviceSpec, stateOf } from '../../../../sim/mesh/mesh.ts';
import { hostOf, readyMesh } from '../scenario.ts';

it.each([
  ['a report on images in a burst waits', true, {}, false],
  ['a report on images outside a burst does not wait', false, {}, true],
  ['a new label in a burst does not wait', true, { disk: 'ssd' }, true],
])('the review of all services after %s', (_case, isBurst, labels, isAtOnce) => {
  const mesh = readyMesh(2);
  const [state, other] = [stateOf(hostOf(mesh, 1)), stateOf(hostOf(mesh, 2))];
  other.local.imageReports = [{ image: 'web:1', status: 'present' }];
  other.facts.labels = labels;
  publishHost(other);
  if (isBurst) countFloodedRows(state, 100);
  expect(applyRows(state, other.self, [other.table.hosts.get(other.self)!.row])).toHaveLength(1);
  expect(state.dirty.all).toBe(isAtOnce);
  expect(Number.isFinite(state.fullReviewAt)).toBe(!isAtOnce);
});

it('a new host does not flood back the services that it has been given', () => {
  const mesh = readyMesh(3);
  deploy(mesh, hostOf(mesh, 2), serviceSpec('web', 1));
  runFor(mesh, 10_000);
  const { loop } = hostOf(mesh, 1).agent!;
  const { post } = loop;
  const flooded: string[] = [];
  loop.post = (event) => {
    if (event.kind === 'message' && event.message.type === 'rows' && event.message.how === 'flood')
      flooded.push(...event.message.rows.map(({ kind }) => kind));
    post(event);
  };
  const added = addHost(mesh);
  runFor(mesh, 3_000);
  expect(stateOf(added).services.size).toBe(1);
  expect(flooded).not.toContain('service');
});

it("no filter reads a host's other tasks for a task that is said not to depend on them", () => {
  const mesh = readyMesh(1);
  deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 2));
  const state = stateOf(hostOf(mesh, 1));
  const service = state.services.values().next().value!;
  const item = singleTaskRequest(service, service.slots[0]!);
  const full = {
    ...emptyCandidate(state, state.self),
    slots: new Set([`${service.id}.2`]),
    ports: new Map([['tcp/80', [`${service.id}.2`]]]),
    usedMemoryBytes: 2 ** 50,
    usedNanoCpus: 2 ** 50,
    headroomBytes: -1,
  };
  const needs = [
    { memoryBytes: 1 },
    { nanoCpus: 1 },
    { ports: ['tcp/80'] },
    { maxReplicas: 1 },
    { isAddedReplica: true },
  ];
  for (const need of [{}, ...needs]) {
    const task = { ...item, ...need };
    expect(dependsOnOtherTasks(task), JSON.stringify(need)).toBe(filterRefusal(full, task) !== null);
  }
});

it('the judge counts each task once, however many slots are still empty', () => {
  const mesh = readyMesh(2);
  const TaskTemplate = { ContainerSpec: { Image: 'web:1' }, Placement: { MaxReplicas: 5 } };
  deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 40, { TaskTemplate, EndpointSpec: {} }));
  runFor(mesh, 3_000);
  const state = stateOf(hostOf(mesh, 1));
  const service = state.services.values().next().value!;
  const part = { service, release: service.releases.at(-1)! };
  state.effort.countedTasks = 0;
  fateOf(state, part, [part]);
  expect(state.effort.countedTasks).toBeGreaterThan(0);
  // The report on the deploy's progress reads the tasks too.
  expect(state.effort.countedTasks).toBeLessThanOrEqual(3 * 10);
});

it('a look at a deploy that fell into a pause is made up for, without an evaluation of the service', () => {
  const mesh = readyMesh(2);
  const longWatch = { UpdateConfig: { Monitor: 60e9 }, EndpointSpec: {} };
  deploy(mesh, hostOf(mesh, 1), serviceSpec('web', 4, longWatch));
  runFor(mesh, 3_000);
  const { order, effort, now } = stateOf(hostOf(mesh, 2));
  const pauseEnd = now + 2_500;
  order.judging.nextAt = pauseEnd;
  effort.viewedSlots = 0;
  runFor(mesh, 1_500);
  expect(order.judging.nextAt).toBe(pauseEnd);
  runFor(mesh, pauseEnd - stateOf(hostOf(mesh, 2)).now + 1);
  expect(order.judging.nextAt).toBeGreaterThan(pauseEnd);
  expect(effort.viewedSlots).toBe(0);
});
