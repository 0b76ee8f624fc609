/** A host is behind NAT, and its site does not make up for that (rules V35, T14). */

import { HOST_SITE_LABEL } from '../../base/formats/labels.ts';
import type { HostId } from '../../base/identity.ts';
import { shortList } from '../../base/text/few-of.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { fixWithoutCommand } from '../../base/words/fixes.ts';
import {
  hostsCutOffByNat,
  ONE_NAT_SITE_MESSAGE,
  suggestedNatSite,
  unreachableHostAdvice,
} from '../../membership/verdict/behind-nat.ts';
import { siteOf } from '../../membership/verdict/sites.ts';
import { hostArgument, hostBody, hostName, hostState, sortedNames } from '../../membership/verdict/view.ts';
import type { ProblemCheck } from './finding.ts';

export const noInboundConnectProblem: ProblemCheck<HostId> = (state, host) => {
  if (!hostBody(state, host)?.noCallBack || hostState(state, host) !== 'alive') return null;
  return {
    kind: 'behind-nat',
    severity: 'critical',
    text: `other hosts cannot connect to ${hostName(state, host)}`,
    cause: null,
    done: null,
    fixes: [fixWithoutCommand(unreachableHostAdvice(state, host))],
    command: shoalCommand('doctor', '--network'),
  };
};

/**
 * Two sites are both behind NAT. Only one of them is reported, so that the advice for all hosts leads to the
 * same site.
 */
export const secondNatSiteProblem: ProblemCheck<HostId> = (state, host) => {
  const others = hostsCutOffByNat(state, host);
  if (others.length === 0) return null;
  const site = suggestedNatSite(state);
  if (site === siteOf(state, host)) return null;
  return {
    kind: 'behind-nat',
    severity: 'warning',
    text: `${hostName(state, host)} is at another site than ${shortList(sortedNames(state, others))}, and neither side has a public address`,
    cause: ONE_NAT_SITE_MESSAGE,
    done: null,
    fixes: [
      {
        command: shoalCommand('host', 'label', hostArgument(state, host), `${HOST_SITE_LABEL}=${site}`),
        does: 'puts them at one site, which is right if they are on one network',
        loses: null,
      },
    ],
    command: shoalCommand('hosts'),
  };
};
