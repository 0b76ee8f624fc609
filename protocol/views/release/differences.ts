/** The warnings about how a service's version answers, compared with the one before it (rule C59). */

import { stackMates } from '../../auction/start-order/dependency-down.ts';
import type { Finding } from '../../base/contract/findings.ts';
import type { State } from '../../base/state.ts';
import { hostBody, liveHosts } from '../../membership/verdict/view.ts';
import type { Service } from '../../model/services/read.ts';
import { ALL_PATHS_KEY } from '../../network/domains/answers.ts';
import type { UrlPathDifference } from '../../rows/records/host.ts';
import { cleanExitWarnings } from '../trial/crashes.ts';
import { latestStackReleaseId, requestPathText } from '../trial/failing-path.ts';
import { frontPageDifferences } from './front-page.ts';

const MAX_DIFFERENCES = 3;

const covers = (outer: UrlPathDifference, inner: UrlPathDifference): boolean =>
  outer.kind === inner.kind &&
  outer.domain === inner.domain &&
  (outer.path === ALL_PATHS_KEY || `${inner.path}/`.startsWith(`${outer.path}/`));

/**
 * Picks the largest differences. A request counts for each prefix of its path, so the longest prefix that
 * shows the whole difference stands for the others.
 */
export function topUrlPathDifferences(differences: readonly UrlPathDifference[]): UrlPathDifference[] {
  const sorted = differences.toSorted((a, b) => b.size - a.size || b.path.length - a.path.length);
  const largest: UrlPathDifference[] = [];
  for (const one of sorted)
    if (!largest.some((other) => covers(one, other) || covers(other, one))) {
      largest.push(one);
      if (largest.length === MAX_DIFFERENCES) break;
    }
  return largest;
}

export function responseChangeFindings(state: State, service: Service): Finding[] {
  const reported = liveHosts(state)
    .toSorted()
    .flatMap((host) => hostBody(state, host)?.differences ?? [])
    .filter(
      (one) => one.service === service.id && one.release === latestStackReleaseId(stackMates(state, service)),
    );
  const ofProbes = frontPageDifferences(state, service).map((text) => ({
    kind: 'changed-answers' as const,
    text,
  }));
  // The probe says more about a page, such as where it redirects to.
  const isTold = (one: UrlPathDifference): boolean =>
    ofProbes.some(({ kind, text }) => kind === one.kind && text.startsWith(`${requestPathText(one)} `));
  const ofProxies = topUrlPathDifferences(reported.filter((one) => !isTold(one))).map((one) => ({
    kind: one.kind,
    text: `${requestPathText(one)} ${one.change}`,
  }));
  const subject = { type: 'service', name: service.name } as const;
  const all = [...cleanExitWarnings(state, service), ...ofProbes, ...ofProxies];
  return all.slice(0, MAX_DIFFERENCES).map(({ kind, text }) => ({ kind, subject, level: 'warning', text }));
}
