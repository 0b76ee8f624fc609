/** The explanations of a port that is taken, and of Docker's firewall chains that are gone. */
import { expect, it } from 'vitest';
import { describeLostChains } from '../../../agent/drivers/engine/docker/chains-gone.ts';
import { type DockerApi, DockerFailed } from '../../../agent/drivers/engine/docker/connection.ts';
import { explainPortTaken } from '../../../agent/drivers/engine/docker/port-taken.ts';
import type { ContainerPlan } from '../../../protocol/base/engine.ts';

const FOREIGN = { Names: ['/foreign'], Ports: [{ PublicPort: 8081 }] };

/** An engine that lists these containers, and says nothing about itself. */
const engineWith = (containers: object[]) =>
  ({ call: async (what: string) => (what === 'list containers' ? containers : {}) }) as unknown as DockerApi;

it.each([
  [[], false, 'no running container needs them, so the restart can wait'],
  [[FOREIGN], false, 'foreign may not reach other machines'],
  [[], true, 'its policy still drops forwarded packets'],
])('lost chains beside %j, with a policy that drops: %s', async (containers, isDropping, harm) => {
  const text = await describeLostChains(engineWith(containers), isDropping);
  expect(text).toContain(`Docker's own firewall chains are gone; ${harm}`);
  expect(text).toContain('`systemctl restart docker` recreates the chains');
});

it('a taken port is named with the container that has it', async () => {
  const error = new DockerFailed('Bind for 0.0.0.0:8081 failed: port is already allocated', 500);
  const plan = { ports: [{ published: 8081, protocol: 'tcp' }] } as ContainerPlan;
  expect(await explainPortTaken(engineWith([FOREIGN]), error, plan)).toMatchObject({
    message: 'port 8081/tcp is taken by container foreign',
  });
});
