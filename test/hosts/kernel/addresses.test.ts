// The agent's rules in a real kernel: the addresses of a service lead to its tasks, on every path that
// packets take (rules L5, L7).
import { existsSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { fastPathRules } from '../../../agent/drivers/network/fast-path.ts';
import { firewallRules } from '../../../agent/drivers/network/firewall.ts';
import { translationRules } from '../../../agent/drivers/network/translations.ts';
import { ipBlockOf } from '../../../protocol/base/addresses/range.ts';
import { CLONE_MAC_PREFIX } from '../../../protocol/network/overlay/address.ts';
import type { OverlayPlan } from '../../../protocol/network/overlay/plan.ts';
import type { VipTranslation } from '../../../protocol/network/overlay/translations.ts';
import { available } from '../setup.ts';
import {
  addContainer,
  BRIDGE_MAC,
  linkOf,
  type Namespace,
  openNamespace,
  type Place,
  wireHost,
} from './namespaces.ts';

const A: Place = { block: ipBlockOf('10.208.1.0')!, address: '192.0.2.1', mac: '02:00:00:00:00:01' };
const B: Place = { block: ipBlockOf('10.208.2.0')!, address: '192.0.2.2', mac: '02:00:00:00:00:02' };
const [CLIENT, NEAR, FAR, OUTSIDER] = ['10.208.1.2', '10.208.1.3', '10.208.2.2', '10.208.1.4'];
const [WHOLE, FIRST, SECOND, THIRD] = ['245.1.2.254', '245.1.2.1', '245.1.2.2', '245.1.2.3'];
const BOTH: VipTranslation = {
  block: ipBlockOf(WHOLE)!,
  slots: [
    [1, NEAR],
    [2, FAR],
  ],
  to: [NEAR, FAR],
  isSharded: false,
};
const only = (task: string): VipTranslation => ({ ...BOTH, slots: [], to: [task] });

const BRIDGED = '/proc/sys/net/bridge/bridge-nf-call-iptables';

describe.skipIf(!available().ok).each(existsSync(BRIDGED) ? [0, 1] : [0])(
  'with bridge-nf-call-iptables=%i',
  (bridged) => {
    let [a, b, client, near, far, outsider]: Namespace[] = [];
    afterAll(() => {
      for (const one of [a, b, client, near, far, outsider]) one?.end();
    });
    beforeAll(async () => {
      [a, b] = await Promise.all([openNamespace(A.address), openNamespace(B.address)]);
      await a.sh(
        `ip link add eth0 type veth peer name eth0 netns ${b.pid}; [ ! -e ${BRIDGED} ] || echo ${bridged} >${BRIDGED}`,
      );
      await Promise.all([wireHost(a, A, B), wireHost(b, B, A)]);
      const here = [CLIENT, NEAR, OUTSIDER].map((address) => addContainer(a!, address));
      [far, client, near, outsider] = await Promise.all([addContainer(b, FAR), ...here]);
      await load(b, B, A, BOTH, {});
    });

    function load(
      host: Namespace,
      own: Place,
      other: Place,
      translation: VipTranslation,
      over: Partial<OverlayPlan>,
    ) {
      const residents = [
        ...[CLIENT, NEAR, FAR].map((address) => ({
          address,
          circles: [0],
          ...(address !== CLIENT && { isAddressed: true as const }),
        })),
        { address: OUTSIDER, circles: [1] },
      ].filter(({ address }) => ipBlockOf(address) === own.block);
      const plan: OverlayPlan = {
        ...{ range: '10.208.0.0/12', leased: [A.block, B.block], block: own.block, mac: own.mac, residents },
        peers: [{ ...other, port: 7946, path: 'vxlan', mtu: 1_500 }],
        circles: [[CLIENT, NEAR, FAR], [OUTSIDER]].map((members) => ({ members, targets: [] })),
        ...over,
      };
      const links = residents.map(({ address }) => linkOf(address));
      const wiring = { bridge: 'shoal0', mac: BRIDGE_MAC, mtu: 1_450, indexes: [], links };
      return host.sh(
        'nft -f -',
        firewallRules(plan, [], BRIDGE_MAC) + fastPathRules(plan, wiring) + translationRules([translation]),
      );
    }
    const lead = (translation: VipTranslation, over: Partial<OverlayPlan> = {}) =>
      load(a!, A, B, translation, over);

    it("a replica's address leads to its task, which sees the client's own address", async () => {
      await lead(BOTH);
      let from = 900;
      for (const [address, task] of [
        [FIRST, NEAR],
        [SECOND, FAR],
        [NEAR, NEAR],
        [FAR, FAR],
      ] as const)
        for (const request of [
          {},
          { port: 50_051 },
          { from: from++ },
          { port: 50_051, from: from++ },
          { protocol: 'udp', port: 53 },
        ] as const)
          expect(await client!.ask({ address, ...request }), JSON.stringify([address, request])).toBe(
            `${task} ${CLIENT}`,
          );
    });

    it('the address of the service, and that of a replica without a task, lead to all tasks', async () => {
      await lead(BOTH);
      for (const address of [WHOLE, THIRD]) {
        const answers = new Set<string>();
        for (let from = 40_000; from < 40_016; from++)
          answers.add(await client!.ask({ address, from: from + (address === WHOLE ? 0 : 100) }));
        expect([...answers].sort()).toEqual([`${NEAR} ${CLIENT}`, `${FAR} ${CLIENT}`]);
      }
    });

    it('one port of a client serves for several addresses of one task', async () => {
      await lead(only(FAR));
      for (let from = 41_000; from < 41_008; from++)
        for (const address of [FIRST, SECOND, FAR])
          expect(await client!.ask({ address, from })).toBe(`${FAR} ${CLIENT}`);
    });

    it('a task reaches itself', async () => {
      await lead(BOTH);
      expect(await near!.ask({ address: FIRST })).toBe(`${NEAR} 10.208.1.1`);
    });

    it('another network, a service without tasks and a replica whose data is away are refused at once', async () => {
      await lead(BOTH);
      expect(await outsider!.ask({ address: SECOND })).toBe('ECONNREFUSED');
      // The reset of a packet that stays on the bridge may not arrive.
      expect(await outsider!.ask({ address: FIRST, waitMs: 300 })).toMatch(/^(ECONNREFUSED|no answer)$/);
      await lead({ ...BOTH, isSharded: true });
      expect(await client!.ask({ address: THIRD })).toBe('ECONNREFUSED');
      expect(await client!.ask({ address: WHOLE })).toMatch(CLIENT);
      await lead({ ...BOTH, slots: [], to: [] });
      expect(await client!.ask({ address: WHOLE })).toBe('ECONNREFUSED');
      // The kernel sends such an answer only once a second.
      const byUdp = () => client!.ask({ address: WHOLE, protocol: 'udp', port: 53, waitMs: 300 });
      await expect.poll(byUdp).toBe('ECONNREFUSED');
      expect(await client!.ask({ address: WHOLE, port: 9, waitMs: 200 }), 'doctor must not hear a task').toBe(
        'no answer',
      );
    });

    it('a steady UDP client follows the service, and an open connection stays with its task', async () => {
      const flow = { address: WHOLE, protocol: 'udp', port: 53, keep: 'flow' } as const;
      const open = { address: WHOLE, keep: 'open' };
      await lead(only(FAR));
      for (const request of [flow, open]) expect(await client!.ask(request)).toBe(`${FAR} ${CLIENT}`);
      await lead(only(NEAR));
      expect(await client!.ask(flow)).toBe(`${NEAR} ${CLIENT}`);
      expect(await client!.ask(open)).toBe(`${FAR} ${CLIENT}`);
    });

    it('a busy connection outlives replacements of the rules', async () => {
      await lead(only(FAR));
      let answer: string | undefined;
      void client!.ask({ address: WHOLE, keep: 'busy', forMs: 2_000 }).then((last) => {
        answer = last;
      });
      while (answer === undefined) await Promise.all([lead(only(FAR)), load(b!, B, A, BOTH, {})]);
      expect(answer).toBe(`${FAR} ${CLIENT}`);
    });

    it.each([
      ['whose host has failed', { peers: [] }],
      [
        'that has ended',
        { circles: [[CLIENT, NEAR], [OUTSIDER]].map((members) => ({ members, targets: [] })) },
      ],
    ])('an open connection to a task %s is reset', async (keep, over) => {
      await lead(only(FAR));
      expect(await client!.ask({ address: WHOLE, keep })).toBe(`${FAR} ${CLIENT}`);
      await lead(only(NEAR), over);
      expect(await client!.ask({ address: WHOLE, keep })).toBe('ECONNRESET');
    });

    it("a clone's container reaches only DNS before the plan lists it, and others reach what they did (rule Q2)", async () => {
      const [address, gateway] = ['10.208.1.5', '10.208.1.1'];
      const clone = await addContainer(a!, address);
      onTestFinished(clone.end);
      await clone.sh(`ip link set eth0 address ${CLONE_MAC_PREFIX}:05`);
      await lead(BOTH);
      for (const host of [gateway, A.address, B.address]) {
        expect(await clone.ask({ address: host }), host).toBe('ECONNREFUSED');
        expect(await client!.ask({ address: host }), host).toMatch(/^192\.0\.2\./);
      }
      for (const task of [NEAR, FAR])
        expect(await clone.ask({ address: task, waitMs: 200 })).toBe('no answer');
      expect(await clone.ask({ address: gateway, protocol: 'udp', port: 53 })).toBe(
        `${A.address} ${address}`,
      );
    });
  },
);
