// The agent's rules in a real kernel: multicast and broadcast pass only between containers that share a
// network (rule L12).
import { existsSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { firewallRules } from '../../../agent/drivers/network/firewall.ts';
import { createRandom, randomBelow } from '../../../protocol/base/random.ts';
import { buildMemberSets, type OverlayEndpoints } from '../../../protocol/network/overlay/member-sets.ts';
import { planWith } from '../../unit/network/plan.ts';
import { REPO } from '../agent.ts';
import { available } from '../setup.ts';
import { addContainer, BRIDGE_MAC, linkOf, type Namespace, openNamespace } from './namespaces.ts';

const ADDRESSES = [2, 3, 4, 5].map((last) => `10.208.1.${last}`);
const LINKS = ADDRESSES.map((address) => [linkOf(address), address] as const);
/** Every container is a member of the first group without joining it. */
const GROUPS = ['224.0.0.1', '255.255.255.255', '10.208.1.255'];
const BRIDGED = '/proc/sys/net/bridge/bridge-nf-call-iptables';

describe.skipIf(!available().ok)('frames to a group', () => {
  let host: Namespace;
  let containers: Namespace[] = [];
  afterAll(() => {
    for (const one of [host, ...containers]) one?.end();
  });
  beforeAll(async () => {
    host = await openNamespace('10.208.1.1');
    await host.sh(
      `ip link add shoal0 address ${BRIDGE_MAC} up type bridge; ip address add 10.208.1.1/24 dev shoal0`,
    );
    containers = await Promise.all(ADDRESSES.map((address) => addContainer(host, address)));
  });

  it('find the link of each container, although none has sent anything', async () => {
    const script = `import { readVethAddresses } from '${REPO}/agent/drivers/network/link-addresses.ts';
      console.log(JSON.stringify([...await readVethAddresses(new Map())].sort()));`;
    expect(JSON.parse(await host.sh(`${process.execPath} --input-type=module`, script))).toEqual(LINKS);
  });

  it.each([1, 2, 3, 4, 5, 6, 7, 8])(
    'reach the known links on a shared network, with seed %i',
    async (seed) => {
      const random = createRandom(seed);
      const placed = ADDRESSES.map((address): OverlayEndpoints => {
        const networks = [randomBelow(random, 5), randomBelow(random, 5)].map(String);
        return {
          networks,
          addresses: [address],
          targets: [],
          graceMs: 0,
          ...(randomBelow(random, 2) === 0 && { isEnclosed: true }),
        };
      });
      const known = new Map(LINKS.filter(() => randomBelow(random, 5) > 0));
      if (existsSync(BRIDGED)) await host.sh(`echo ${seed % 2} >${BRIDGED}`);
      await host.sh(
        'nft -f -',
        firewallRules(
          planWith(
            [],
            buildMemberSets(placed, () => true),
          ),
          [],
          BRIDGE_MAC,
          known,
        ),
      );
      for (const container of containers)
        for (const address of GROUPS) await container.ask({ address, say: `${seed}` });
      for (const [at, address] of ADDRESSES.entries()) {
        const own = placed[at]!;
        const others = placed.filter(
          (one) => one !== own && one.networks.some((name) => own.networks.includes(name)),
        );
        const senders = known.has(linkOf(address)) ? others.flatMap((one) => one.addresses) : [];
        const wanted = senders.flatMap((sender) => GROUPS.map((group) => `${sender} to ${group}`));
        await expect
          .poll(() => containers[at]!.ask({ address, heard: `${seed}` }))
          .toBe(wanted.sort().join());
      }
    },
  );
});
