/** A port that no host can open fails the deploy that adds it, and no other (rule E1). */
import { expect, it } from 'vitest';
import { closedPortFailures } from '../../../../cli/follow/wait/closed-ports.ts';
import { parseAddressRange } from '../../../../protocol/base/addresses/range.ts';
import { publishHost } from '../../../../protocol/membership/verdict/self.ts';
import { listServices } from '../../../../protocol/views/queries/services.ts';
import { runFor, stateOf } from '../../../../sim/mesh/mesh.ts';
import { release, releaseMesh, service } from '../releases.ts';

const TAKEN = 'port 53/udp is not open: dnsmasq (process 7) is using it';

/** Returns a function that deploys these ports, while a program has port 53 on the first hosts. */
function deployerWith(takenOn: number) {
  const mesh = releaseMesh(2, { range: parseAddressRange('10.208.0.0/12')! });
  return (image: string, ...ports: number[]): string[] => {
    const Ports = ports.map((port) => ({ PublishedPort: port, TargetPort: port, Protocol: 'udp' as const }));
    const results = release(mesh, mesh.hosts[0]!, [{ ...service(image), EndpointSpec: { Ports } }]);
    runFor(mesh, 30_000);
    for (const state of mesh.hosts.slice(0, takenOn).map(stateOf)) {
      state.network.up = { ...state.network.up!, blocked: ports.includes(53) ? [TAKEN] : [] };
      publishHost(state);
    }
    runFor(mesh, 2_000);
    return closedPortFailures(results, listServices(stateOf(mesh.hosts[0]!)));
  };
}

const FAILURE = [expect.stringMatching(/no host can open port 53\/udp of dns: .*dnsmasq/)];

it('names the program for a new service, and for a port that is added later', () => {
  const deploy = deployerWith(2);
  expect(deploy('dns:1', 53)).toEqual(FAILURE);
  expect(deploy('dns:1', 54)).toEqual([]);
  expect(deploy('dns:1', 53, 54)).toEqual(FAILURE);
});

it('lets later deploys pass, also those that add another port', () => {
  const deploy = deployerWith(2);
  deploy('dns:1', 53);
  expect([deploy('dns:1', 53), deploy('dns:2', 53), deploy('dns:2', 53, 54)]).toEqual([[], [], []]);
});

it('lets a port pass that one host can open', () => {
  expect(deployerWith(1)('dns:1', 53)).toEqual([]);
});
