/** Hosts disagree about the removal of a host, so they have split into two meshes that refuse each other. */

import type { HostId } from '../../base/identity.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { hostBody, hostName, hostState } from '../../membership/verdict/view.ts';
import type { ProblemCheck } from './finding.ts';

export const removalDisputeProblem: ProblemCheck<HostId> = (state, host) => {
  const texts = hostBody(state, host)?.disputes ?? [];
  if (texts.length === 0 || hostState(state, host) === 'failed') return null;
  return {
    kind: 'dispute',
    severity: 'critical',
    text: `${hostName(state, host)} is in one of two meshes that refuse each other`,
    cause: texts.join('; '),
    done: 'no container is stopped',
    command: shoalCommand('doctor'),
  };
};
