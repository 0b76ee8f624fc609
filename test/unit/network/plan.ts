/** Builds plans of the overlay network by hand, as the core gives them to a host. */

import { ipBlockOf } from '../../../protocol/base/addresses/range.ts';
import type { OverlayPeer, OverlayPlan } from '../../../protocol/network/overlay/plan.ts';

export const blockAt = (address: string): number => ipBlockOf(address)!;

export const peer = (over: Partial<OverlayPeer>): OverlayPeer => ({
  block: blockAt('10.208.2.0'),
  mac: '02:00:00:00:00:02',
  address: '192.168.0.2',
  port: 7946,
  path: 'host-gw',
  mtu: 1_500,
  ...over,
});

export const planWith = (peers: OverlayPeer[], over: Partial<OverlayPlan> = {}): OverlayPlan => ({
  range: '10.208.0.0/12',
  leased: ['10.208.1.0', '10.208.2.0'].map(blockAt),
  block: blockAt('10.208.1.0'),
  mac: '02:00:00:00:00:01',
  peers,
  circles: [],
  residents: [],
  ...over,
});
