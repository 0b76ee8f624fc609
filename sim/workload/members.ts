/** Tells which hosts are members for good, running or not, and whether one may go. */

import { hostBody } from '../../protocol/membership/verdict/view.ts';
import { isRemovedHost } from '../../protocol/rows/records/merge.ts';
import type { Host } from '../machine/host.ts';
import { type Mesh, stateOf } from '../mesh/mesh.ts';

export const members = (mesh: Mesh): Host[] => mesh.hosts.filter((host) => host.hasJoined && !host.isGone);

/** True if a host may go now. If too many go, the remaining hosts may never have heard of each other. */
export const mayShrink = (mesh: Mesh): boolean => isEnough(mesh, members(mesh));

/** Like `mayShrink`, for choosing a host: hosts that are about to leave or be removed do not count. */
export const mayLoseOne = (mesh: Mesh): boolean =>
  isEnough(
    mesh,
    members(mesh).filter((host) => !isDismissed(mesh, host)),
  );

const isEnough = ({ options }: Mesh, hosts: Host[]): boolean =>
  hosts.length > Math.max(2, options.hosts * 0.6);

const isDismissed = ({ hosts }: Mesh, { id }: Host): boolean =>
  hosts.some((other) => {
    const state = other.agent && stateOf(other);
    return state && (isRemovedHost(state.table, id) || hostBody(state, id)?.left === true);
  });
