/** The risk that a service would be lost with the only host that has its image (rule N30). */

import { imageStatus, meetsConstraints } from '../../auction/images/reports.ts';
import { runningClaims } from '../../auction/slots/slots.ts';
import type { State } from '../../base/state.ts';
import { liveHosts } from '../../membership/verdict/view.ts';
import { specImage } from '../../model/services/image.ts';
import { isStopped, type Service } from '../../model/services/read.ts';

function hasSingleImage(state: State, service: Service): boolean {
  const image = specImage(service.spec);
  const byStatus = Object.groupBy(liveHosts(state), (host) => imageStatus(state, host, image) ?? 'unknown');
  const { present = [], absent = [], failed = [], unknown = [] } = byStatus;
  const isNeededElsewhere =
    failed.length > 0 || absent.some((host) => meetsConstraints(state, host, service));
  if (!isNeededElsewhere || isStopped(service)) return false;
  const running = runningClaims(state, service).flatMap(({ row, body }) =>
    body.container === null ? [] : row.origin,
  );
  // If a host has not reported yet, its containers have to tell.
  const copies = present.length + unknown.filter((host) => running.includes(host)).length;
  // A service without any copy or container has a problem already.
  return copies === 1 || (copies === 0 && running.length > 0);
}

export const imageOnOneHostRisk = {
  subjects: (state: State, services: readonly Service[]): string[] =>
    services.filter((service) => hasSingleImage(state, service)).map(({ name }) => name),
  text: (services: string): string =>
    `no second host has the image of ${services} or is known to be able to get it, so its tasks may have nowhere else to run`,
  fix: 'push the image to a registry that the hosts reach and deploy again, or load it on a second host',
};
