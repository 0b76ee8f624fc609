import { expect, it } from 'vitest';
import { parseWireGuardDump, wireGuardPeers } from '../../../agent/drivers/network/wireguard-config.ts';
import { blockCidr } from '../../../protocol/base/addresses/range.ts';
import type { OverlayPlan } from '../../../protocol/network/overlay/plan.ts';

it('only a handshake of the last minutes counts, since the port may have been closed since (rule X11)', () => {
  const nowS = 1_800_000_000;
  const ages = [5, 170, 600, nowS];
  const plan = { peers: ages.map((_, at) => ({ block: 0x0a_d0_00 + at, encryption: { key: `key${at}` } })) };
  const peers = wireGuardPeers(plan as OverlayPlan);
  const lines = peers.map(
    ({ key, block }, at) => `${key}\t(none)\t(none)\t${blockCidr(block)}\t${nowS - ages[at]!}`,
  );
  const dump = ['secret\town\t7949', ...lines].join('\n');
  expect(parseWireGuardDump(dump, { secret: 'secret', key: 'own' }, peers, nowS)).toEqual({
    isRight: true,
    greeted: [0x0a_d0_00, 0x0a_d0_01],
  });
});
