import { clonedFrom } from '../../../model/services/options/clone.ts';
import { isOverlayAwaited } from '../../../network/overlay/lease.ts';
import { type StartGate, waitAtGate } from './gate.ts';

/**
 * Waits for this host's overlay network and DNS. Another host's DNS would give the container addresses of
 * containers, which its program may keep for ever (rule L6). The task of a clone never starts without the
 * overlay network, whose firewall isolates it (rule Q2).
 */
export const overlayGate: StartGate = (state, { service, claim }) =>
  isOverlayAwaited(state) ||
  (state.network.up && state.zone.serial === 0) ||
  (clonedFrom(service.spec) !== undefined && !(state.network.up && claim))
    ? waitAtGate('the overlay network and DNS of its host')
    : 'go';
