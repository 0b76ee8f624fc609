/** Each container option in `services/options/` is checked, and reaches Docker. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { containerCreateBody } from '../../../agent/drivers/engine/docker/create.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { CREATE_OPTIONS_LABEL } from '../../../protocol/base/formats/labels.ts';
import { describeSpecChanges } from '../../../protocol/model/services/changes.ts';
import { checkSpec } from '../../../protocol/model/services/check.ts';
import { containerOptions, SPEC_OPTIONS } from '../../../protocol/model/services/options/index.ts';
import { isEmptyOrDefault } from '../../../protocol/model/services/unapplied.ts';
import { MADE, specWith } from './option-values.ts';

const created = (spec: ServiceSpec) =>
  containerCreateBody(
    {
      ...{ name: 'web.1', claim: 'web.1|1', image: 'web:1', env: [], labels: {} },
      ports: [{ protocol: 'tcp', target: 80, published: 0 }],
      ...{ options: containerOptions(spec), dns: [], dnsSearch: [] },
    },
    {},
  );

describe('each container option', () => {
  it('has an example in `option-values.ts`', () => {
    expect(Object.keys(MADE).sort()).toEqual(SPEC_OPTIONS.map(({ key }) => key).sort());
  });

  it.each(Object.entries(MADE))("%s is part of Docker's create call", (key, [value, made]) => {
    expect(checkSpec(specWith({ [key]: value }))).toHaveProperty('spec');
    expect(created(specWith({ [key]: value }))).toMatchObject(made);
  });

  it.each(Object.keys(MADE))('%s refuses a wrong value, and the message has its path', (key) => {
    for (const wrong of [[{ x: [1] }], { Test: { x: 1 }, Name: 1 }, -2_000]) {
      const { why } = checkSpec(specWith({ [key]: wrong })) as { why: string };
      expect(why).toMatch(/^service (specification|web): [^\n]+(: expected [^\n]+| is not supported)$/);
      expect(why).toContain(`: ${key}`);
    }
  });
});

it('all container options work together, and none replaces what shoal sets itself', () => {
  const all = Object.fromEntries(Object.entries(MADE).map(([key, [value]]) => [key, value]));
  const body = created(specWith(all));
  for (const [, made] of Object.values(MADE)) expect(body).toMatchObject(made);
  expect(body).toMatchObject({ Image: 'web:1', HostConfig: { RestartPolicy: { Name: 'no' } } });
});

it('the label for parts of the create call holds only JSON with known options', () => {
  const labelled = (text: string): ServiceSpec =>
    specWith({ 'TaskTemplate.ContainerSpec.Labels': { [CREATE_OPTIONS_LABEL]: text } });
  const path = `TaskTemplate.ContainerSpec.Labels.${CREATE_OPTIONS_LABEL}`;
  expect(checkSpec(labelled('{"HostConfig":{"CpuShares":512}}'))).toHaveProperty('spec');
  for (const text of ['', '[]', '{'])
    expect(checkSpec(labelled(text))).toEqual({
      why: `service specification: ${path}: expected JSON, such as {"HostConfig":{"CpuShares":512}}`,
    });
  expect(checkSpec(labelled('{"HostConfig":{"Binds":["/:/host"]}}'))).toEqual({
    why: `service web: ${path}.HostConfig.Binds is not supported`,
  });
});

it.each([
  [['Resources.Limits.NanoCPUs', 1e9], ['HostConfig.CpuQuota', 5_000], 'a CPU limit (cpus) and CpuQuota'],
  [['Resources.Limits.MemoryBytes', 2e9], ['HostConfig.MemorySwap', 1e9], 'MemorySwap (memswap_limit) is'],
  [['ContainerSpec.Hostname', 'box'], ['HostConfig.UTSMode', 'host'], 'a hostname and'],
] as const)('%j and %j are refused at once, not only when a host starts the task', (first, second, why) => {
  const spec = specWith({
    [`TaskTemplate.${first[0]}`]: first[1],
    [`TaskTemplate.ContainerSpec.Labels.shoal.create.${second[0]}`]: second[1],
  });
  expect(checkSpec(spec)).toEqual({ why: expect.stringContaining(`service web: ${why}`) });
});

it('a change of an option is named like the option', () => {
  const parts = 'TaskTemplate.ContainerSpec.Labels.shoal.create';
  const after = { [`${parts}.HostConfig.CpuShares`]: 512, [`${parts}.Domainname`]: 'x' };
  const privileged = { 'TaskTemplate.ContainerSpec.Labels.shoal.privileged': 'true' };
  const changes = (values: object): string[] => describeSpecChanges(specWith({}), specWith({ ...values }));
  expect(changes(after)).toEqual(['cpu shares', 'domainname']);
  expect(changes(privileged)).toEqual(['privileged']);
  expect(changes({ 'TaskTemplate.ContainerSpec.Labels': { a: 'x', b: 'y' } })).toEqual(['labels']);
});

it('an option that another host stored in an unreadable form is left out', () => {
  const spoilt = Object.fromEntries(SPEC_OPTIONS.map(({ key }) => [key, [{ x: [1] }]]));
  expect(containerOptions(specWith(spoilt))).toEqual({});
});

const anything = fc.dictionary(
  fc.constantFrom(...SPEC_OPTIONS.map(({ key }) => key)),
  fc.oneof(fc.jsonValue({ maxDepth: 3 }), fc.constantFrom(...Object.values(MADE).map(([value]) => value))),
);

it('whatever is asked for is either refused in one line or in what Docker is asked for, and never an error', async () => {
  const holds = (values: Record<string, unknown>): void => {
    const spec = specWith(values);
    const made = containerOptions(spec);
    const checked = checkSpec(spec);
    if ('why' in checked) {
      expect(checked.why).toMatch(/^service .+$/s);
      return;
    }
    const asked = Object.entries(values).filter(
      ([key, value]) =>
        !isEmptyOrDefault(value, key) &&
        !/(Configs|Secrets|\.joins|\.built|\.mesh-socket|\.clone)$/.test(key),
    );
    expect(Object.keys({ ...made, ...made.HostConfig }).length).toBeGreaterThanOrEqual(asked.length);
  };
  await fc.assert(fc.property(anything, holds), { seed: 1, numRuns: 500 });
});

it('an image that replaces a built one is not called built', () => {
  const image = 'TaskTemplate.ContainerSpec.Image';
  const built = specWith({ [image]: 'app:v1-0481', 'TaskTemplate.ContainerSpec.Labels.shoal.built': '0481' });
  expect(describeSpecChanges(built, specWith({ [image]: 'app:v2' }))).toEqual([
    'image app:v1-0481 -> app:v2',
  ]);
});
