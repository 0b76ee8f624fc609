import { WIREGUARD_PORT } from '../../base/words/encryption.ts';
import type { PlacementFilter } from './filter.ts';

/** The containers of such a host could reach no others (rule X10). */
export const handshakeFilter: PlacementFilter = {
  name: 'handshake',
  refuse: ({ awaitsHandshake }) =>
    awaitsHandshake ? `its WireGuard tunnel on UDP ${WIREGUARD_PORT} has not connected yet` : null,
};
