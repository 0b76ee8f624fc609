/** Returns the facts about a host that constraints can name. */

import { NODE_ROLE_LABEL } from '../../../base/formats/labels.ts';
import type { HostId } from '../../../base/identity.ts';
import type { State } from '../../../base/state.ts';
import { confirmedLabels } from '../../../membership/verdict/confirmed.ts';
import { hostBody, hostName, knownHosts, labelsOf } from '../../../membership/verdict/view.ts';
import { CLONES_FEATURE } from '../options/clone.ts';
import type { HostAttributes } from './parse.ts';

export function hostAttributes(state: State, host: HostId): HostAttributes {
  const body = hostBody(state, host);
  const meets = body?.meets ?? [];
  return {
    host,
    name: hostName(state, host),
    labels: labelsOf(state, host),
    // A host lists the needs that it meets at its start, before it knows whether its kernel accepts the
    // firewall rules (rule Q2).
    meets: body?.noOverlay === undefined ? meets : meets.filter((need) => need !== CLONES_FEATURE),
    os: body?.os ?? '',
    arch: body?.arch ?? '',
    engineLabels: body?.engineLabels ?? {},
    hasRole: (role) => hasRole(state, host, role),
  };
}

/** Swarm's roles of hosts, which services written for it name in their constraints. */
const ROLES = ['manager', 'worker'];

/**
 * By default each host has both roles. If any host has the label `role=manager` or `role=worker`, only hosts
 * with that label have that role. A host demoted by `docker node demote` counts as labelled `worker`, and is
 * no manager.
 */
function hasRole(state: State, host: HostId, role: string): boolean {
  if (labelsOf(state, host)[NODE_ROLE_LABEL] === 'worker') return role === 'worker';
  const isLabelled = (one: HostId): boolean => roleFromLabels(labelsOf(state, one)) === role;
  // Otherwise a worker that calls itself a manager would keep the managers' tasks off all operator hosts
  // (rule S3).
  const excludesOthers = (one: HostId): boolean =>
    isLabelled(one) && (role === 'worker' || roleFromLabels(confirmedLabels(state, one)) === role);
  return ROLES.includes(role) && (isLabelled(host) || !knownHosts(state).some(excludesOthers));
}

export const roleFromLabels = (labels: Record<string, string>): string | undefined =>
  (labels[NODE_ROLE_LABEL] || labels['role'])?.toLowerCase();
