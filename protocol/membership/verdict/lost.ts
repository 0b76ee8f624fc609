/** Tells which hosts are lost. */

import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { isRemovedHost } from '../../rows/records/merge.ts';
import { hostState } from './view.ts';

/** True for a host that is failed or out of the mesh. Tasks run on while only an agent is down. */
export const isLostHost = (state: State, host: HostId): boolean =>
  ['failed', 'left'].includes(hostState(state, host)) || isRemovedHost(state.table, host);
