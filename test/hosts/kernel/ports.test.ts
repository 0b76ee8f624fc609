// The rules for ports in a real kernel: a packet that meets them while they are replaced costs no connection
// (rule E3).
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { publishedPortRules } from '../../../agent/drivers/network/ports.ts';
import { ipBlockOf } from '../../../protocol/base/addresses/range.ts';
import type { IngressPort } from '../../../protocol/network/overlay/ingress-ports.ts';
import { available } from '../setup.ts';
import { addContainer, type Namespace, openNamespace, type Place, wireHost } from './namespaces.ts';

const HOST: Place = { block: ipBlockOf('10.208.1.0')!, address: '192.0.2.1', mac: '02:00:00:00:00:01' };
const PEER: Place = { block: ipBlockOf('10.208.2.0')!, address: '192.0.2.2', mac: '02:00:00:00:00:02' };
const TASK = '10.208.1.2';
/** address of an outsider whose connection the peer has taken */
const OUTSIDER = '198.51.100.7';
const ENTRY: IngressPort = { protocol: 'tcp', port: 8080, target: 80, to: [TASK] };

const RULES = publishedPortRules(
  {
    ...{ range: '10.208.0.0/12', leased: [HOST.block, PEER.block], block: HOST.block, mac: HOST.mac },
    ...{ circles: [], residents: [], living: [TASK] },
    peers: [{ ...PEER, port: 7946, path: 'vxlan', mtu: 1_500 }],
  },
  [ENTRY],
);

describe.skipIf(!available().ok)('a packet that finds a map empty is sent again', () => {
  let [host, peer, task]: Namespace[] = [];
  afterAll(() => {
    for (const one of [host, peer, task]) one?.end();
  });
  beforeAll(async () => {
    [host, peer] = await Promise.all([openNamespace(HOST.address), openNamespace(OUTSIDER)]);
    await host.sh(`ip link add eth0 type veth peer name eth0 netns ${peer.pid}`);
    await Promise.all([wireHost(host, HOST, PEER), wireHost(peer, PEER, HOST)]);
    await peer.sh(`ip address add ${OUTSIDER}/32 dev lo`);
    await host.sh('for file in /proc/sys/net/ipv4/conf/*/rp_filter; do echo 0 >$file; done');
    task = await addContainer(host, TASK);
  });

  const atPort = { address: HOST.address, port: ENTRY.port };
  it.for([
    ['from outside', () => peer!, atPort, /tcp \. 8080 : jump/, 'tcp . 1 : jump'],
    ['from the host itself', () => host!, atPort, /tcp \. 8080 : jump/, 'tcp . 1 : jump'],
    ['by a peer, without its zone', () => peer!, { address: TASK }, /(?<=zone set.*):02 :/, ':ff :'],
    ['by a peer, without its mark', () => peer!, { address: TASK }, /(?<=mark set.*):02 :/, ':ff :'],
  ] as const)('%s', async ([, client, request, key, otherKey]) => {
    const missing = RULES.replace(key, otherKey);
    expect(missing).not.toBe(RULES);
    await host!.sh('nft -f -', missing);
    const keep = String(Math.random());
    expect(await client().ask({ ...request, keep, waitMs: 200 })).toBe('no answer');
    await host!.sh('nft -f -', RULES);
    expect(await client().ask({ ...request, keep })).toContain(`${TASK} `);
  });
});
