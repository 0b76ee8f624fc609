import { isNetworkAwaited } from '../../network/lease.ts';
import { type Gate, waitFor } from './gate.ts';

/**
 * Waits for this host's overlay network and DNS. Another host's DNS would give the container addresses of containers, which its program may
 * keep for ever (rule L6).
 */
export const network: Gate = (state) =>
  isNetworkAwaited(state) || (state.network.up && state.zone.serial === 0)
    ? waitFor('the overlay network and DNS of its host')
    : 'go';
