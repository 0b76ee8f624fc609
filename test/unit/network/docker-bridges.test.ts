/** Containers on Docker's own networks reach a confined port of their host (rule E1). */
import { expect, it } from 'vitest';
import { dockerBridgesIn, publishedPortRules } from '../../../agent/drivers/network/ports.ts';

it("Docker's bridges count as the host's inside, and a LAN's bridge does not", () => {
  const bridges = dockerBridgesIn('    lo: 1 2\nbr-lan: 1 2\n br-ex: 1 2\nbr-0123456789ab: 1 2\n');
  const plan = {
    range: '10.208.0.0/12',
    leased: [],
    block: 1,
    mac: '',
    circles: [],
    residents: [],
    peers: [],
  };
  const port = { protocol: 'tcp', port: 81, target: 80, to: [], isConfined: true } as const;
  const inside = 'iifname != { "lo", "docker0", "shoal0", "shoal1", "br-0123456789ab" }';
  expect(
    publishedPortRules(plan, [{ ...port, to: [] }], [], bridges).match(/(?<=@confined )[^}]*}/g),
  ).toEqual([inside, inside]);
});
