/** `shoal run`: the command runs like the service, but is not taken for it. */
import { expect, it } from 'vitest';
import { oneOffSpec } from '../../../agent/features/run/spec.ts';
import { checkSpec } from '../../../protocol/model/services/check.ts';
import { MADE, specWith } from './option-values.ts';

it('has all options of its service but those by which it would be found, checked or unreadable', () => {
  // These two exclude a limit of CPUs.
  const together = Object.entries(MADE).filter(([key]) => !/\.Cpu(Quota|Period)$/.test(key));
  const values = Object.fromEntries(together.map(([key, [value]]) => [key, value]));
  const service = specWith(values);
  service.TaskTemplate.ContainerSpec.Labels!['traefik.enable'] = 'true';
  const spec = oneOffSpec(service, { command: ['ls'], env: [] }, 'x');
  expect(checkSpec(spec)).toHaveProperty('spec');
  const { LogDriver: _, ContainerSpec, ...task } = service.TaskTemplate;
  const { Hostname: _hostname, Labels, ...container } = ContainerSpec;
  const { 'traefik.enable': _enable, ...options } = Labels!;
  expect(spec.TaskTemplate).toEqual({
    ...{ ...task, RestartPolicy: { Condition: 'none' } },
    ContainerSpec: {
      ...{ ...container, Args: ['ls'], Env: [], Healthcheck: { Test: ['NONE'] } },
      Labels: { ...options, 'shoal.run': 'web' },
    },
  });
});
