/** Says for each label of a service whether it belongs to the release or to its protection (rule C51). */

import * as label from './service-labels.ts';
import { STACK_LABEL } from './spec.ts';

/**
 * Only labels of the class `release` are rolled back with a version. A deployer may copy a `data-protection`
 * label unchanged to a further service, but may neither change nor drop it. A `state` label is no setting: it
 * records what a command has done to the service. `scaling` belongs to the service, like its replicas.
 */
type LabelClass = 'release' | 'scaling' | 'protection' | 'data-protection' | 'state';
type ServiceLabel = (typeof label)[keyof typeof label] | typeof STACK_LABEL;

const CLASSES: Record<ServiceLabel, LabelClass> = {
  [label.DOMAINS_LABEL]: 'release',
  [label.PROXY_OPTIONS_LABEL]: 'release',
  [label.DEFAULT_ROUTE_PORT_LABEL]: 'release',
  [label.LISTEN_PORTS_LABEL]: 'release',
  [label.ALLOW_OTHER_WRITERS_LABEL]: 'release',
  [label.SELINUX_LABEL]: 'release',
  [label.READS_METRICS_LABEL]: 'release',
  [label.RUN_ONCE_LABEL]: 'release',
  [label.RUN_POLICY_LABEL]: 'release',
  [label.DONE_ON_EXIT_LABEL]: 'release',
  [label.BUILD_CHECKSUM_LABEL]: 'release',
  [label.REBALANCE_LABEL]: 'release',
  [label.UNHEALTHY_POLICY_LABEL]: 'release',
  [label.WATCH_REQUESTS_LABEL]: 'release',
  [label.OVERLAPS_LABEL]: 'release',
  [label.AUTO_UPDATE_LABEL]: 'release',
  [label.SHARED_FOLDERS_LABEL]: 'release',
  [label.READS_FOLDERS_LABEL]: 'release',
  [label.SHARED_MOUNT_POINTS_LABEL]: 'release',
  [label.DEPENDS_ON_LABEL]: 'release',
  [label.PULL_POLICY_LABEL]: 'release',
  [label.EXTERNAL_VOLUMES_LABEL]: 'release',
  [label.CHOSEN_PORTS_LABEL]: 'release',
  [label.INGRESS_PORTS_LABEL]: 'release',
  [label.ATTACHABLE_NETWORKS_LABEL]: 'release',
  [label.ENCRYPTED_NETWORKS_LABEL]: 'release',
  [label.ENCLOSED_LABEL]: 'release',
  [label.AUTOSCALE_LABEL]: 'scaling',
  [label.BACKUP_LABEL]: 'data-protection',
  [label.STANDBY_LABEL]: 'data-protection',
  [label.FENCED_LABEL]: 'data-protection',
  [label.MAX_SYNC_PAUSE_LABEL]: 'data-protection',
  [label.DRILL_SETTINGS_LABEL]: 'data-protection',
  [label.DOMAIN_ACCESS_LABEL]: 'protection',
  [label.EFFECTIVE_ACCESS_LABEL]: 'protection',
  [label.ADDED_ROUTES_LABEL]: 'protection',
  [label.ADDED_PROXY_OPTIONS_LABEL]: 'protection',
  [label.STACK_SITE_LABEL]: 'protection',
  [label.STOPPED_LABEL]: 'state',
  [label.DATA_FOLDERS_LABEL]: 'state',
  [label.ONE_OFF_LABEL]: 'state',
  [label.ADMIN_ONE_OFF_LABEL]: 'state',
  [STACK_LABEL]: 'state',
};

/** The labels of users and of other tools belong to the release. */
export const classOfLabel = (key: string): LabelClass =>
  Object.hasOwn(CLASSES, key) ? CLASSES[key as ServiceLabel] : 'release';

export const labelsOfClass = (wanted: LabelClass): string[] =>
  Object.keys(CLASSES).filter((key) => classOfLabel(key) === wanted);
