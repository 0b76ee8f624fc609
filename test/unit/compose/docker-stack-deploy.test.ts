/**
 * Compares shoal's services with those that `docker stack deploy` posts; `about` in the JSON file says how
 * they were recorded.
 */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { load } from './load-text.ts';

interface Recorded {
  cases: { name: string; yaml: string[]; specs: ServiceSpec[] }[];
}

const recorded: Recorded = JSON.parse(
  readFileSync(new URL('docker-stack-deploy.json', import.meta.url), 'utf8'),
);
const env = { HOME: '/root', CALLER: 'from the caller', EMPTY: '' };

/**
 * Applies what shoal does differently on purpose: it publishes ports without a number on the task's host,
 * writes one replica out, and leaves out fields that the client sends empty or for Swarm only (networks,
 * privileges, ForceUpdate).
 */
const asShoal = (spec: ServiceSpec): ServiceSpec => {
  const copy = structuredClone(spec);
  delete copy.TaskTemplate.Networks;
  delete copy.TaskTemplate.ForceUpdate;
  delete copy.TaskTemplate.ContainerSpec.Privileges;
  if (copy.Mode?.Replicated) copy.Mode.Replicated.Replicas ??= 1;
  for (const port of copy.EndpointSpec?.Ports ?? []) if (!port.PublishedPort) port.PublishMode = 'host';
  return copy;
};

/**
 * An empty entrypoint resets that of the image, as in Docker Compose, and `docker stack deploy` ignores it.
 * Nor does that command say which ports have `mode: ingress`.
 */
const withoutResets = (spec: ServiceSpec): ServiceSpec => {
  const copy = structuredClone(spec);
  const { ContainerSpec: container } = copy.TaskTemplate;
  if (container.Command?.join() === '') delete container.Command;
  delete copy.Labels?.['shoal.ingress-ports'];
  return copy;
};

const byName = (a: ServiceSpec, b: ServiceSpec): number => (a.Name < b.Name ? -1 : 1);

describe('a compose file gives the same services as with `docker stack deploy`', () => {
  it.each(recorded.cases)('$name', ({ yaml, specs }) => {
    const { services } = load(yaml.join('\n'), { env });
    expect(services.toSorted(byName).map(withoutResets)).toEqual(specs.map(asShoal));
  });

  it.each(recorded.cases)('$name, and the same bytes each time', ({ yaml }) => {
    const bytes = () => JSON.stringify(load(yaml.join('\n'), { env }).services);
    expect(bytes()).toBe(bytes());
  });

  it('whatever the order of its keys', () => {
    const limits = (keys: string): string =>
      JSON.stringify(load(`services: {web: {image: b, deploy: {resources: {limits: {${keys}}}}}}`).services);
    expect(limits("cpus: '1', memory: 1g")).toBe(limits("memory: 1g, cpus: '1'"));
    const environment = (keys: string): string =>
      JSON.stringify(load(`services: {web: {image: b, environment: {${keys}}, labels: {${keys}}}}`).services);
    expect(environment('A: 1, B: 2')).toBe(environment('B: 2, A: 1'));
  });
});
