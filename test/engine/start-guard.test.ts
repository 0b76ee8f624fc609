/** The Docker driver's look for other writers, against an engine that lists no container (rule D16). */
import { expect, it } from 'vitest';
import type { DockerApi } from '../../agent/drivers/engine/docker/connection.ts';
import { createSoleWriterGuard } from '../../agent/drivers/engine/docker/writers.ts';
import type { ContainerPlan } from '../../protocol/base/engine.ts';

const planOf = (service: string): ContainerPlan => ({
  ...{ name: `${service}.1.a`, claim: `${service}.1|g`, image: 'db:1', labels: {}, options: {} },
  ...{ env: [], ports: [], dns: [], dnsSearch: [], volumes: [{ name: 'data', mayCreate: false }] },
});

it('a start waits for one that is under way, even if that one waits for nobody', async () => {
  const guard = createSoleWriterGuard({ call: async () => [] } as unknown as DockerApi, 1_000);
  const task = { volumes: ['data'], slot: 'pg.1', service: 'pg', name: 'pg', stack: null, image: 'db:1' };
  const second = { ...planOf('pg'), soleWriter: { ...task, partners: [], living: {} } };
  await guard(planOf('db'), () =>
    expect(guard(second, async () => 'started')).rejects.toThrow('waiting for container db.1.a'),
  );
  expect(await guard(second, async () => 'started')).toBe('started');
});
