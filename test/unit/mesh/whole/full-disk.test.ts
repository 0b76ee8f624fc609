/** A host with a full disk still leads its ports to the tasks of other hosts (rule V19). */

import { expect, it } from 'vitest';
import { type Host, killAgent, startAgent } from '../../../../sim/machine/host.ts';
import { runFor, stateOf } from '../../../../sim/mesh/mesh.ts';
import { behind, deployFile, service, start } from './stack.ts';

function onSecondHost(image: string, published: number) {
  const spec = service(image, published);
  spec.TaskTemplate.Placement = { Constraints: ['node.hostname==h2'] };
  return spec;
}

it.each([false, true])('its ports follow an update (its agent has restarted: %s)', (restarts) => {
  const mesh = start(onSecondHost('web:one-80', 8080));
  const [full, host] = mesh.hosts as [Host, Host];
  full.disk.isFull = true;
  if (restarts) {
    killAgent(full);
    startAgent(full);
  }
  runFor(mesh, 30_000);
  expect(deployFile(mesh, [onSecondHost('web:two-80', 8081)], { host })).toBe(true);
  expect(stateOf(full).commands.readOnly).not.toBeNull();
  expect([behind(mesh, 8080), behind(mesh, 8081)]).toEqual([[], ['web:two-80']]);
});
