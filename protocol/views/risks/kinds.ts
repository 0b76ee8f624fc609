/**
 * All kinds of risks: what would hurt on a bad day, and the line that ends it. To add one, declare it here.
 */

import { misplacedTasks } from '../../auction/placement/misplaced.ts';
import { desiredSlots, runningClaims } from '../../auction/slots/slots.ts';
import { taskName } from '../../auction/slots/task-name.ts';
import { DOMAIN_ACCESS_LABEL, DOMAINS_LABEL } from '../../base/formats/labels.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import { hostName } from '../../membership/verdict/view.ts';
import { meshBackupOf } from '../../model/objects/mesh-backup.ts';
import { loadObjects } from '../../model/objects/store.ts';
import { alertTargetType } from '../../model/objects/types/target.ts';
import type { Service } from '../../model/services/read.ts';
import { routedPorts, routesOf } from '../../model/services/routes.ts';
import { excludedNameOf, hasFiles } from '../../model/volumes/anonymous.ts';
import { unlistedDataPaths } from '../../model/volumes/folders.ts';
import { inheritedAnonymousVolumes } from '../../model/volumes/inherited.ts';
import {
  isSharedByAllTasks,
  isVolumeOfSource,
  servicesUsingVolume,
  volumeSources,
  writesVolumes,
} from '../../model/volumes/of-slot.ts';
import { splitSourcesOf } from '../../model/volumes/sharing.ts';
import { oldProxyFault, PROXY_UPDATE_COMMAND } from '../../network/domains/old-proxy.ts';
import { backedUpVolumeNames, backupContents } from '../backups/contents.ts';
import { backupPlans } from '../backups/plans.ts';
import { unseenProjectChanges } from '../problems/outdated-files.ts';
import { healthCheckAdvice } from '../queries/check-advice.ts';
import { fallbackUsersOf } from '../queries/fallback-data.ts';
import { listVolumes } from '../queries/volumes.ts';
import { autoFailoverOffRisk, unfencedVolumes, volumesInFirstSync } from './failover.ts';
import { newerImageRisk, noPullPolicyRisk } from './images.ts';
import { sshKeyExpiryRisk } from './key-expires.ts';
import { unintendedPublicPaths } from './open-paths.ts';
import { scatteredDataRisk } from './scattered-data.ts';
import { imageOnOneHostRisk } from './single-image.ts';
import { stackAcrossSitesRisk } from './split-stack.ts';
import { busyHostRisk, lowMemoryRisk, slowHostRisk } from './strained.ts';
import { unevenSpreadRisk } from './uneven.ts';

interface Kind {
  /** Lists what has this risk, among these services and the mesh. */
  subjects(state: State, services: readonly Service[]): string[];
  text(listed: string, state: State, subjects: string[]): string;
  fix: string | ((subjects: string[], state: State) => string);
}

const ofMesh = (isAtRisk: boolean): string[] => (isAtRisk ? ['mesh'] : []);
const withDomains = (services: readonly Service[]): Service[] =>
  services.filter(({ spec }) => routedPorts(spec).length > 0);

/**
 * A second replica of such a service would write to the files of the first, or start without them.
 */
const keepsData = (state: State, service: Service): boolean =>
  writesVolumes(service) ||
  volumeSources(service.spec).some((source) => !isSharedByAllTasks(state, source)) ||
  service.slots.some((slot) => inheritedAnonymousVolumes(state, slot).some(hasFiles));

export const RISKS: Record<string, Kind> = {
  'no-alerts': {
    subjects: (state) =>
      ofMesh(loadObjects(state, alertTargetType).every(({ value }) => value?.kind === 'watcher')),
    text: () => 'nobody is notified when something goes wrong',
    fix: 'shoal notify add URL',
  },
  'no-backup': {
    subjects(state, services) {
      const saved = backupPlans(state).flatMap((plan) => backedUpVolumeNames(state, plan));
      const excluded = backupPlans(state).flatMap(({ settings }) => settings.exclude ?? []);
      const isWritten = (name: string) => (service: Service) =>
        services.includes(service) &&
        (writesVolumes(service) ||
          !volumeSources(service.spec).some((source) => isVolumeOfSource(source, name)));
      return listVolumes(state)
        .filter(
          ({ name, usedBy, unnamed }) =>
            usedBy.length > 0 &&
            !saved.includes(name) &&
            (!unnamed || (unnamed.isDatabase && !excluded.includes(excludedNameOf(state, name)))),
        )
        .filter(
          ({ name }) =>
            [...servicesUsingVolume(state, name), ...fallbackUsersOf(state, name)].some(isWritten(name)) &&
            !excluded.some((source) => isVolumeOfSource(source, name)),
        )
        .map(({ name, unnamed }) => unnamed?.task ?? name);
    },
    text: (volumes) => `no backup covers the data of ${volumes}`,
    fix(volumes, state) {
      const planned = backupPlans(state).flatMap((plan) => backupContents(state, plan).volumes);
      if (planned.some(({ name }) => volumes.includes(name))) return 'shoal backups run';
      return meshBackupOf(state)
        ? 'x-shoal: {backup: {to: ADDRESS, schedule: "@daily", password: SECRET}}'
        : 'shoal backups set ADDRESS';
    },
  },
  'system-folder': {
    subjects: (_, services) => services.flatMap(({ spec }) => unlistedDataPaths(spec)),
    text: (paths) =>
      `tasks can write to ${paths}, but system paths do not count as data, so a new task may start without these files`,
    fix: 'add :ro to the mount, or add x-shoal: {data: true} and run all tasks that mount it on one host',
  },
  'split-volume': {
    subjects: (state, services) => [...new Set(services.flatMap(({ spec }) => splitSourcesOf(state, spec)))],
    text: (volumes) =>
      `each replica has a volume of its own for ${volumes}, so it lacks the files of the others`,
    fix: "to give all replicas the first one's files, set x-shoal: {same_host: true} on the volume; to keep them apart, set deploy.placement.max_replicas_per_node",
  },
  'single-task': {
    subjects: (state, services) =>
      withDomains(services)
        .filter((service) => desiredSlots(state, service).length === 1 && !keepsData(state, service))
        .flatMap(({ spec }) =>
          routesOf(spec).flatMap(({ name, redirect }) => (redirect === null ? name : [])),
        ),
    text: (domains) => `a single task serves ${domains}`,
    fix: 'deploy: {replicas: 2}',
  },
  'single-image': imageOnOneHostRisk,
  'newer-image': newerImageRisk,
  'no-pull-policy': noPullPolicyRisk,
  'outdated-copy': {
    subjects: (state, services) =>
      services
        .filter((service) => unseenProjectChanges(state, service, false).length > 0)
        .map(({ name }) => name),
    text(listed, state, names) {
      const services = [...state.services.values()].filter(({ name }) => names.includes(name));
      const paths = new Set(services.flatMap((service) => unseenProjectChanges(state, service, false)));
      return `the tasks of ${listed} have an outdated copy of ${shortList([...paths].sort())}`;
    },
    fix: 'deploy again, or write an absolute path if the files change between deploys',
  },
  uneven: unevenSpreadRisk,
  'low-memory': lowMemoryRisk,
  'slow-host': slowHostRisk,
  'busy-host': busyHostRisk,
  'open-path': {
    subjects: unintendedPublicPaths,
    text: (paths) => `anyone can visit ${paths}, although other parts of the site are private`,
    fix: ([path = '']) =>
      `if that is intended, list the address in ${DOMAINS_LABEL} and write ${DOMAIN_ACCESS_LABEL}: public; otherwise protect a path with ${DOMAIN_ACCESS_LABEL}: RULE, only /PATH, or the whole domain with shoal access set RULE --domain '${path.split('/')[0]}'`,
  },
  'scattered-data': scatteredDataRisk,
  'split-stack': stackAcrossSitesRisk,
  'no-failover': autoFailoverOffRisk,
  'first-sync': {
    subjects: volumesInFirstSync,
    text: (volumes) => `there is no complete standby copy of ${volumes} yet, so you cannot fail over`,
    fix: 'wait for the sync, which `shoal volume ls` shows',
  },
  unfenced: {
    subjects: unfencedVolumes,
    text: (volumes) =>
      `a disconnected primary of ${volumes} keeps accepting writes after an automatic failover, and those writes are lost`,
    fix: 'failover: fenced',
  },
  'no-check': {
    subjects: (state, services) =>
      withDomains(services)
        .filter((service) =>
          runningClaims(state, service).some(({ body }) => body.container !== null && !body.isChecked),
        )
        .map(({ name }) => name),
    text: (services) =>
      `there is no health check for ${services}, so requests for a domain may reach a broken task`,
    fix: healthCheckAdvice,
  },
  misplaced: {
    subjects: (state, services) =>
      services
        .flatMap((service) => misplacedTasks(state, service))
        .flatMap(({ claim: { row }, stays }) =>
          stays === null ? [] : `${taskName(state, row.id)}@${hostName(state, row.origin)}`,
        ),
    text: (tasks) =>
      `the host of ${tasks} does not meet the service's constraints, so a replacement container may have nowhere to run`,
    fix: 'shoal host label HOST KEY=VALUE',
  },
  'key-expires': sshKeyExpiryRisk,
  'old-proxy': {
    subjects: (state, services) => ofMesh(withDomains(services).length > 0 && oldProxyFault(state) !== null),
    text: (_, state) => oldProxyFault(state) ?? '',
    fix: PROXY_UPDATE_COMMAND,
  },
};
