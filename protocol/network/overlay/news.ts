/** Takes news of this host's part of the overlay network from its driver. */
import type { IncomingEvent } from '../../base/input.ts';
import type { State } from '../../base/state.ts';
import { publishHost } from '../../membership/verdict/self.ts';
import { hostBody } from '../../membership/verdict/view.ts';
import { markAllServicesDirty } from '../../rows/records/changed.ts';
import { isMeshEncryptionOn } from './encrypted.ts';
import type { HostOverlay } from './state.ts';

/** Compares with the host's record, which may be from before a restart of the agent. */
const hasOtherIpv6 = (state: State, up: HostOverlay | null): boolean =>
  up !== null && up.hasIpv6 !== hostBody(state, state.self)?.ipv6;

/** Has the DNS records of all services derived again when encryption is turned on or off (rule X3). */
export function noteEncryptionSetting(state: State): void {
  const { network } = state;
  if (network.wasEncrypted === isMeshEncryptionOn(state)) return;
  network.wasEncrypted = !network.wasEncrypted;
  markAllServicesDirty(state);
}

export function onOverlayStatus(state: State, { up, failure }: IncomingEvent & { kind: 'network' }): void {
  const { network, dirty } = state;
  if ((up?.lost ?? []).join() !== (network.up?.lost ?? []).join()) {
    // The addresses of all tasks may change, so look at every service again.
    dirty.all = true;
    state.membership.isViewOld = true;
  }
  if ((up?.former ?? []).join() !== (network.up?.former ?? []).join()) network.planned = null;
  if ((up?.greeted ?? []).join() !== (network.up?.greeted ?? []).join()) network.planned = null;
  const hasNews =
    (up?.narrow ?? []).join() !== (network.up?.narrow ?? []).join() ||
    (up?.blocked ?? []).join() !== (network.up?.blocked ?? []).join() ||
    failure !== network.failure ||
    hasOtherIpv6(state, up);
  network.up = up;
  network.failure = failure;
  if (hasNews) publishHost(state);
  dirty.works = true;
}
