/**
 * Finds the settings of a specification that reach beyond its stack, as far as the specification alone tells
 * (rule A7).
 */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { AUTO_UPDATE_OFF } from '../../base/formats/auto-update.ts';
import { labelsOfClass } from '../../base/formats/label-classes.ts';
import * as label from '../../base/formats/labels.ts';
import { IMAGE_LABEL, STACK_LABEL, splitKeyPath } from '../../base/formats/spec.ts';
import { optionsSetIn, SPEC_OPTIONS } from '../../model/services/options/index.ts';
import type { SettingPrivilege } from '../../model/services/options/option.ts';
import { isGlobal } from '../../model/services/read.ts';
import { volumeSources } from '../../model/volumes/of-slot.ts';

/** `what` is for messages. Two settings are the same if `what` and `value` are. */
interface Setting {
  reach: SettingPrivilege;
  what: string;
  value?: unknown;
}

/** The labels that affect only their stack, or the mesh. Any other label of shoal has the reach `host`. */
const OF_LABELS: Record<Exclude<SettingPrivilege, 'host'>, (string | undefined)[]> = {
  stack: [
    ...[
      label.AWAITS_ATTACH_LABEL,
      label.RUNS_SERVER_OF_LABEL,
      label.HTTP_CHECK_LABEL,
      label.CHECK_DOMAINS_LABEL,
      label.DEFAULT_ROUTE_PORT_LABEL,
      label.INGRESS_PORTS_LABEL,
      label.LISTEN_PORTS_LABEL,
      label.ENCRYPTED_NETWORKS_LABEL,
      label.ENCLOSED_LABEL,
      label.PROXY_OPTIONS_LABEL,
      label.OVERLAPS_LABEL,
      label.PULL_POLICY_LABEL,
    ],
    ...[
      label.AUTOSCALE_LABEL,
      label.DONE_ON_EXIT_LABEL,
      label.RUN_ONCE_LABEL,
      label.RUN_POLICY_LABEL,
      label.REBALANCE_LABEL,
      label.SCHEDULE_LABEL,
      label.BUILD_CHECKSUM_LABEL,
      label.STACK_SITE_LABEL,
      label.STOPPED_LABEL,
      label.JOB_TIMEOUT_LABEL,
      label.TIMEZONE_LABEL,
      label.UNHEALTHY_POLICY_LABEL,
    ],
    ...[label.WATCH_REQUESTS_LABEL, label.ADDED_PROXY_OPTIONS_LABEL, STACK_LABEL, IMAGE_LABEL],
    // These labels are not judged themselves, but what they name or set is.
    ...[
      label.DOMAIN_ACCESS_LABEL,
      label.DATA_FOLDERS_LABEL,
      label.DEPENDS_ON_LABEL,
      label.DOMAINS_LABEL,
      label.ADDED_ROUTES_LABEL,
      label.EXTERNAL_VOLUMES_LABEL,
      label.EFFECTIVE_ACCESS_LABEL,
      label.READS_FOLDERS_LABEL,
    ],
    ...[
      ...labelsOfClass('data-protection'),
      ...SPEC_OPTIONS.map(({ key }) => splitKeyPath(key).find((name) => name.startsWith(label.LABEL_PREFIX))),
    ],
  ],
  mesh: [
    ...[
      label.ATTACHABLE_NETWORKS_LABEL,
      label.CHOSEN_PORTS_LABEL,
      label.READS_METRICS_LABEL,
      label.SHARED_MOUNT_POINTS_LABEL,
    ],
    ...[
      label.ONE_OFF_LABEL,
      label.ALLOW_OTHER_WRITERS_LABEL,
      label.SELINUX_LABEL,
      label.SHARED_FOLDERS_LABEL,
      label.AUTO_UPDATE_LABEL,
    ],
  ],
};

export function privilegeOfLabel(key: string): SettingPrivilege {
  if (OF_LABELS.stack.includes(key)) return 'stack';
  // Tools tell stacks and Compose projects by Docker's labels.
  if (OF_LABELS.mesh.includes(key) || /^com\.docker\./i.test(key)) return 'mesh';
  return key.startsWith(label.LABEL_PREFIX) ? 'host' : 'stack';
}

export const labelAsSetting = (key: string, value: string): Setting => ({
  reach: privilegeOfLabel(key),
  what: `the label ${key}`,
  value,
});

const OPTING_OUT = ['traefik.enable=false', `${label.AUTO_UPDATE_LABEL}=${AUTO_UPDATE_OFF}`];

export function settingsWithPrivilege(spec: ServiceSpec): Setting[] {
  const options = optionsSetIn(spec).flatMap(
    ({ option: { reach = 'host', name, key }, value }): Setting[] => {
      const what = `\`${name ?? splitKeyPath(key).at(-1)}\``;
      if (value === undefined) return [{ reach: 'host', what: `${what} with this value` }];
      return reach === 'named'
        ? []
        : [{ reach: typeof reach === 'string' ? reach : reach.of(value), what, value }];
    },
  );
  const labels = [spec.Labels, spec.TaskTemplate.ContainerSpec.Labels].flatMap((all) =>
    Object.entries(all ?? {}).filter((one) => !OPTING_OUT.includes(one.join('='))),
  );
  // Traefik's labels count as one setting, since a route loses its password with one of them.
  const value = labels
    .filter(([key]) => /^traefik\./i.test(key))
    .map(String)
    .sort();
  return [
    ...options,
    ...labels.map(([key, value]) => labelAsSetting(key, value)),
    { reach: value.length > 0 ? 'mesh' : 'stack', what: 'these labels for Traefik', value },
  ];
}

/**
 * Lists the settings for backups, standby copies and drills of a stack's services: one entry with `volume`
 * null for the setting itself, and one for each volume that it covers. They cover no one-off or global
 * service.
 */
export const dataProtectionOf = (specs: readonly ServiceSpec[]) =>
  specs
    .filter(({ Labels }) => Labels?.[label.ONE_OFF_LABEL] === undefined)
    .flatMap((spec) =>
      labelsOfClass('data-protection')
        .filter((key) => spec.Labels?.[key] !== undefined)
        .flatMap((key) =>
          [null, ...(isGlobal(spec) ? [] : volumeSources(spec))].map((volume) => ({
            key,
            value: spec.Labels?.[key],
            volume,
          })),
        ),
    );
