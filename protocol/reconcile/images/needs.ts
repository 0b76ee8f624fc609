/**
 * Finds the images that the versions of services need, and tells whether this host knows all of them
 * (rule N22).
 */

import { digestOf, familiarImageName } from '../../base/formats/image-name.ts';
import { BUILT_IMAGE_ID_LABEL } from '../../base/formats/labels.ts';
import type { State } from '../../base/state.ts';
import { isEverybodyHeard, liveHosts, presentHosts } from '../../membership/verdict/view.ts';
import { pinnedTemplate } from '../../model/services/parts.ts';
import { existingServiceIds } from '../../model/services/read.ts';
import { formerReleases } from '../../model/services/releases/list.ts';
import { lastWorkingRelease, rollbackTarget } from '../../model/services/releases/way-back.ts';
import { fieldGroupRow } from '../../model/services/rows.ts';
import { domainSettings } from '../../network/domains/documents.ts';
import { TASK_TEMPLATE_GROUP } from '../../rows/records/generation.ts';
import { isRemovedService } from '../../rows/records/service.ts';

export interface ImageNeed {
  image: string;
  /** the image's id on the machine that built it; null: a registry has the image */
  builtId: string | null;
  /** id of the service; null: the proxy */
  service: string | null;
  /** `previous` is the version that a plain rollback returns to */
  version: 'current' | 'previous' | 'older';
}

export function imageNeeds(state: State): ImageNeed[] {
  const proxy: ImageNeed = {
    image: domainSettings(state).image,
    builtId: null,
    service: null,
    version: 'current',
  };
  return [proxy, ...existingServiceIds(state.table).flatMap((service) => needsOf(state, service))];
}

/** Reads the rows themselves, since a service that only newer hosts can read needs its images too. */
function needsOf({ table, services }: State, service: string): ImageNeed[] {
  const needOf = (template: unknown, version: ImageNeed['version']): ImageNeed[] => {
    const { Image: image, Labels } = Object(Object(template).ContainerSpec);
    const id = Object(Labels)[BUILT_IMAGE_ID_LABEL];
    return typeof image === 'string'
      ? [{ image, builtId: typeof id === 'string' ? id : null, service, version }]
      : [];
  };
  const written = fieldGroupRow(table, service, TASK_TEMPLATE_GROUP);
  const former = formerReleases(table, service);
  const previous = [
    lastWorkingRelease(former),
    services.has(service) && rollbackTarget(services.get(service)!),
  ];
  return [
    ...needOf(services.get(service)?.spec.TaskTemplate, 'current'),
    ...needOf(services.get(service)?.next?.spec?.TaskTemplate, 'current'),
    ...needOf(written && pinnedTemplate(table, service, written), 'current'),
    ...previous.flatMap((one) => (one ? needOf(one.task, 'previous') : [])),
    ...former.flatMap(({ task }) => needOf(task, 'older')),
  ];
}

/** Returns a function that finds the needs for an image, by its id and its names. */
export function createImageNeedFinder(
  needs: readonly ImageNeed[],
): (id: string, names: readonly string[]) => ImageNeed[] {
  const keyOf = (name: string): string => digestOf(name) ?? familiarImageName(name);
  const byKey = Map.groupBy(needs, ({ image }) => keyOf(image));
  const byBuild = Map.groupBy(needs, ({ builtId }) => builtId);
  // Docker takes the beginning of an id for a name too.
  const byId = needs.filter(({ image }) => /^(sha256:)?[0-9a-f]+$/.test(image));
  return (id, names) => [
    // In the containerd image store, the id is the digest.
    ...[id, ...names].flatMap((name) => byKey.get(keyOf(name)) ?? []),
    ...(byBuild.get(id) ?? []),
    ...byId.filter(({ image }) => id.startsWith(image) || id.startsWith(`sha256:${image}`)),
  ];
}

/**
 * False if this host has lost the service's rows. Such a service may come back from another host or from a
 * backup.
 */
export const isServiceAccountedFor = ({ table }: State, service: string): boolean =>
  isRemovedService(table, service) || fieldGroupRow(table, service, TASK_TEMPLATE_GROUP) !== undefined;

/** Says why this host may lack versions that other hosts know; null if its state is complete. */
export function whyStateMayBeIncomplete(state: State): string | null {
  if (!state.local.isReady || !isEverybodyHeard(state)) return 'it has not reached all hosts yet';
  const others = presentHosts(state).filter((host) => host !== state.self);
  if (others.length === 0) return null;
  const peers = liveHosts(state).flatMap((host) => state.gossip.peers.get(host) ?? []);
  if (peers.length === 0) return 'it cannot reach any other host; bring one back, or remove the lost ones';
  return peers.every(({ synced }) => synced) ? null : 'it is still catching up with other hosts';
}
