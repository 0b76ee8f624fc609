/** Finds what needs consent before a host is drained, or leaves its mesh. */

import type { Finding } from '../../../base/contract/findings.ts';
import type { WhatIfCase } from '../../../base/contract/whatif.ts';
import { question } from '../../../base/failures/consent.ts';
import type { HostId } from '../../../base/identity.ts';
import type { State } from '../../../base/state.ts';
import { shoalCommand } from '../../../base/text/shell-word.ts';
import { hostArgument, hostName } from '../../../membership/verdict/view.ts';
import { describeDataLeftBehind } from '../volumes/retire.ts';
import { onlyWorkersWarnings } from './leave.ts';

/**
 * Takes what `whatif` says about the drain of this host. `withData`: the volumes move first, so only a task
 * that no host can take stays down.
 */
export function drainQuestions(state: State, host: HostId, { dark, tasks }: WhatIfCase, withData = false) {
  const down = dark.filter(({ type, isBrief }) => type === 'service' && !isBrief);
  return down.flatMap(({ service }) => {
    const outcomes = tasks.flatMap((task) => (task.service === service ? task.outcome : []));
    if (withData && outcomes.some((one) => one === 'data' || one === 'waits')) return [];
    const drain = `\`${shoalCommand('host', 'drain', hostArgument(state, host), '--with-data')}\``;
    const why = outcomes.includes('data')
      ? `its data is on ${hostName(state, host)}: ${drain} moves it`
      : `it cannot run without ${hostName(state, host)}`;
    return question('outage', { type: 'service', name: service }, `${service} would be down, since ${why}`);
  });
}

const aboutHost = (state: State, host: HostId, kind: Finding['kind'], texts: string[]): Finding[] =>
  texts.map((text) => question(kind, { type: 'host', name: hostName(state, host) }, text));

/**
 * Lists the losses of a departure that are known without `whatif`. `offline` has a line for each domain whose
 * DNS records lead only to this host.
 */
export const leaveLosses = (state: State, offline: string[]): Finding[] => [
  ...aboutHost(state, state.self, 'outage', offline),
  ...aboutHost(state, state.self, 'no-operator', onlyWorkersWarnings(state)),
  ...aboutHost(state, state.self, 'left-data', describeDataLeftBehind(state, state.self)),
];

export const leaveQuestions = (state: State, drained: WhatIfCase, offline: string[]): Finding[] => [
  ...drainQuestions(state, state.self, drained),
  ...leaveLosses(state, offline),
];
