/**
 * `docker node demote` sets a label, while rights come from a host's certificate. A demoted host stays an
 * operator until it is removed.
 */

import { NODE_ROLE_LABEL } from '../../base/formats/labels.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { isWorker } from '../../rows/records/member.ts';
import { isRemovedHost } from '../../rows/records/merge.ts';
import { hostArgument, hostName, knownHosts, labelsOf } from './view.ts';

export const isDemotedOperator = (state: State, host: HostId): boolean =>
  labelsOf(state, host)[NODE_ROLE_LABEL] === 'worker' &&
  !isWorker(state.table, host) &&
  !isRemovedHost(state.table, host);

export const revokeDemotedAdvice = (state: State, host: HostId): string =>
  `to revoke those rights, run \`${shoalCommand('host', 'rm', '--force', hostArgument(state, host))}\` on another host, and let the removed host join again as a worker`;

export const demotedKeyWarning = (state: State, host: HostId, subject = hostName(state, host)): string =>
  `${subject} is demoted, but keeps the rights of an operator: ${revokeDemotedAdvice(state, host)}`;

/** Returns one line for each demoted host that has an operator's key. */
export const demotedKeyWarnings = (state: State): string[] =>
  knownHosts(state)
    .filter((host) => isDemotedOperator(state, host))
    .map((host) => demotedKeyWarning(state, host))
    .sort();
