/** The keys of `deploy` that Swarm brought into compose files. */
import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { load, mistakes } from './load-text.ts';

const withDeploy = (text: string): string => `services: {web: {image: b, deploy: {${text}}}}\n`;
const specOf = (...texts: string[]): ServiceSpec => load(texts.map(withDeploy)).services[0]!;

it('update_config and rollback_config stand beside the task template', () => {
  const spec = specOf(
    'update_config: {parallelism: 2, delay: 10s, order: start-first, monitor: 1m, failure_action: rollback, max_failure_ratio: 0.3}, rollback_config: {parallelism: 0}',
  );
  expect(spec.UpdateConfig).toEqual({
    ...{ Parallelism: 2, Delay: 10e9, Order: 'start-first' },
    ...{ Monitor: 60e9, FailureAction: 'rollback', MaxFailureRatio: 0.3 },
  });
  expect(spec.RollbackConfig).toEqual({ Parallelism: 0, MaxFailureRatio: 0 });
  expect(spec.TaskTemplate).toEqual(specOf('').TaskTemplate);
});

it('a later file changes single settings of an update', () => {
  const spec = specOf('update_config: {parallelism: 2, delay: 10s}', 'update_config: {delay: 1s}');
  expect(spec.UpdateConfig).toEqual({ Parallelism: 2, Delay: 1e9, MaxFailureRatio: 0 });
});

it('placement has constraints of all kinds, preferences and a limit for each host', () => {
  const { Placement } = specOf(
    'placement: {constraints: [node.role == manager, node.Labels.x != y, node.platform.arch==arm64, engine.labels.a==b], preferences: [{spread: node.labels.zone}], max_replicas_per_node: 1}',
  ).TaskTemplate;
  expect(Placement).toEqual({
    Constraints: [
      'node.role == manager',
      'node.Labels.x != y',
      'node.platform.arch==arm64',
      'engine.labels.a==b',
    ],
    Preferences: [{ Spread: { SpreadDescriptor: 'node.labels.zone' } }],
    MaxReplicas: 1,
  });
});

it.each(['vip', 'dnsrr'])('endpoint_mode %s is taken without a note', (Mode) => {
  expect(specOf(`endpoint_mode: ${Mode}`).EndpointSpec).toEqual({ Mode });
  expect(load(withDeploy(`endpoint_mode: ${Mode}`)).notes).toEqual([]);
});

it.each([
  ['update_config: {max_failure_ratio: 3}', "expected a ratio from 0 to 1, such as 0.3, found '3'"],
  ['rollback_config: {failure_action: rollback}', "expected one of pause, continue, found 'rollback'"],
  ['update_config: {delay: 10}', "expected a duration with its unit, such as 10s or 1m30s, found '10'"],
  [
    'placement: {preferences: [node.labels.zone]}',
    "expected spread: ATTRIBUTE, such as spread: node.labels.zone, found 'node.labels.zone'",
  ],
])('%s is refused', (text, message) => {
  expect(mistakes(withDeploy(text))).toEqual([expect.stringContaining(message)]);
});
