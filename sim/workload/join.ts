/** A new host joins during the run, through the first member that answers. */

import { addHost, type Mesh } from '../mesh/mesh.ts';
import type { Action } from '../run/event.ts';

const MAX_HOSTS = 9;
/** Large meshes take far longer to play, so new hosts only replace hosts that have left. */
const MAX_AT_ONCE = 6;

const hasRoom = ({ hosts }: Mesh): boolean =>
  hosts.length < MAX_HOSTS && hosts.filter(({ isGone }) => !isGone).length < MAX_AT_ONCE;

export const join: Action = {
  draw: (mesh) => (hasRoom(mesh) ? [{ afterMs: 0, what: 'join', args: {} }] : []),
  act: (mesh) => (hasRoom(mesh) ? addHost(mesh).name : 'not now'),
};
