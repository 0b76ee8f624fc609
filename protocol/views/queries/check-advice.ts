/**
 * Advises a check only with a path that has answered, since a wrong one takes a working site down (rule C31).
 */

import { type FrontPageResponse, isFrontPageServed } from '../../base/formats/probed.ts';
import type { State } from '../../base/state.ts';
import type { Service } from '../../model/services/read.ts';
import { routedPorts } from '../../model/services/routes.ts';
import { type FrontPageRequest, frontPagesOf } from './front-pages.ts';
import { frontPageProbeResults } from './probed.ts';

export const passesHealthCheck = (answer: FrontPageResponse): boolean =>
  isFrontPageServed(answer) && answer.status < 400;

export const httpCheckSettingText = ({ spec }: Service, { port, path }: FrontPageRequest): string =>
  `x-shoal: {check: ${port === routedPorts(spec)[0] ? '' : port}${path}}`;

/** Only the first page counts, since a check begins with the first domain. */
function adviceFor(state: State, service: Service): string {
  const [first] = frontPagesOf(service);
  const results = frontPageProbeResults(state, service).filter(({ url }) => url === first?.url);
  const isProven = first && results.length > 0 && results.every(({ answer }) => passesHealthCheck(answer));
  return isProven
    ? httpCheckSettingText(service, first)
    : 'set `check` under `x-shoal` to a path that answers with status 200';
}

export function healthCheckAdvice(names: string[], state: State): string {
  const services = names.flatMap((name) => [...state.services.values()].filter((one) => one.name === name));
  const groups = [...Map.groupBy(services, (one) => adviceFor(state, one))];
  return groups
    .map(([advice, own]) =>
      groups.length > 1 ? `for ${own.map(({ name }) => name).join(', ')}: ${advice}` : advice,
    )
    .join('; ');
}
