/** Tells why a service counts as root on its host, so that no deployer may touch it (rule A7). */

import type { Failure } from '../../base/contract/errors.ts';
import type { User } from '../../base/contract/rights.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import { failure } from '../../base/failures/errors.ts';
import { isPathWithin } from '../../base/formats/folder.ts';
import {
  LABEL_PREFIX,
  SAME_HOST_LABEL,
  SHARED_VOLUME_LABEL,
  VOLUME_DATA_LABEL,
} from '../../base/formats/labels.ts';
import { isStackOfUser } from '../../base/formats/rights.ts';
import type { State } from '../../base/state.ts';
import { fileUses } from '../../model/files/uses.ts';
import { loadObjects } from '../../model/objects/store.ts';
import { accessRuleType } from '../../model/objects/types/access.ts';
import { knownUsers } from '../../model/objects/users.ts';
import { backupSecretsOf } from '../../model/services/backups.ts';
import { checkSpec } from '../../model/services/check.ts';
import { containerJoins } from '../../model/services/options/joins.ts';
import {
  checkedMountsOf,
  driverOf,
  hostPathOf,
  type SpecMount,
} from '../../model/services/options/mounts.ts';
import { isOnHostNetwork } from '../../model/services/options/network-mode.ts';
import { currentAndNextSpecs, latestSpec } from '../../model/services/parts.ts';
import type { Service } from '../../model/services/read.ts';
import { followedWriterFolders } from '../../model/services/read-folders.ts';
import { formerReleases } from '../../model/services/releases/list.ts';
import { withSetup } from '../../model/services/releases/setup.ts';
import { serviceTasks } from '../../views/queries/tasks.ts';
import { settingsWithPrivilege } from './reach.ts';

const TIME_ZONE = ['/etc/localtime', '/etc/timezone'];
const PLAIN_TMPFS = /^(?:r[ow]|(?:no)?exec|nosuid|nodev|noatime|[ug]id|size|mode|nr_inodes)$/;

const allSpecs = ({ services }: State): ServiceSpec[] => [...services.values()].flatMap(currentAndNextSpecs);

/**
 * Finds a mount above or below a folder. The container of the upper one could put a symbolic link in place of
 * the lower one.
 */
export function overlappingMount(state: State, path: string): string | undefined {
  const mounted = allSpecs(state).flatMap(({ TaskTemplate }) =>
    checkedMountsOf(TaskTemplate).map((one) => ({
      folder: hostPathOf(one),
      writes: !('ReadOnly' in one && one.ReadOnly),
    })),
  );
  const granted = knownUsers(state).flatMap(({ mounts }) =>
    mounts.map((folder) => ({ folder, writes: true })),
  );
  return [...mounted, ...granted].find(
    ({ folder = path, writes }) =>
      folder !== path && (isPathWithin(folder, path) || (writes && isPathWithin(path, folder))),
  )?.folder;
}

const bindText = (path: string): string => `the bind mount ${path}`;

/** Names the bind mounts that may hold ordinary files, as `rootEquivalentSettings` does. */
export function describeDataBinds(spec: ServiceSpec): string[] {
  const sources = checkedMountsOf(spec.TaskTemplate).flatMap((mount) =>
    mount.Type === 'bind' ? mount.Source : [],
  );
  return [...sources, ...followedWriterFolders(spec)].filter((path) => !path.endsWith('.sock')).map(bindText);
}

function hostMount(state: State, { mounts }: User, mount: SpecMount): string[] {
  if (mount.Type === 'tmpfs')
    return (mount.TmpfsOptions?.Options ?? []).flatMap(([word = '']) =>
      PLAIN_TMPFS.test(word) ? [] : `a tmpfs with ${word}`,
    );
  if (mount.Type === 'volume') {
    const isOwn = (key: string) =>
      key.startsWith(LABEL_PREFIX) &&
      ![SAME_HOST_LABEL, SHARED_VOLUME_LABEL, VOLUME_DATA_LABEL].includes(key);
    const isPlain = !driverOf(mount) && !Object.keys(mount.VolumeOptions?.Labels ?? {}).some(isOwn);
    return isPlain ? [] : [`the volume ${mount.Source || mount.Target} with a driver or options`];
  }
  const { Source, ReadOnly, BindOptions } = mount;
  const isGranted = mounts.includes(Source) && overlappingMount(state, Source) === undefined;
  const isHarmless = isGranted || (ReadOnly && TIME_ZONE.includes(Source));
  return isHarmless && !BindOptions?.Propagation?.endsWith('shared') ? [] : [bindText(Source)];
}

/** A repository may hold other stacks, so its password and credentials count as root. */
export const isBackupSecret = (state: State, { kind, name }: { kind: string; name: string }): boolean =>
  kind === 'secret' && allSpecs(state).some((spec) => backupSecretsOf(spec).includes(name));

/** Lists the settings of a specification that amount to root access on its host. */
export const rootEquivalentSettings = (state: State, user: User, spec: ServiceSpec): string[] => [
  ...checkedMountsOf(spec.TaskTemplate).flatMap((mount) => hostMount(state, user, mount)),
  ...followedWriterFolders(spec).flatMap((path) => (user.mounts.includes(path) ? [] : bindText(path))),
  ...settingsWithPrivilege(spec).flatMap(({ reach, what }) => (reach === 'host' ? what : [])),
  ...fileUses(spec).flatMap((use) =>
    isBackupSecret(state, use) ? `the secret ${use.name} of a backup` : [],
  ),
  ...loadObjects(state, accessRuleType).flatMap(({ name, value }) =>
    value?.ask?.service === spec.Name ? `control of the sign-in for the access rule ${name}` : [],
  ),
];

/** Containers of a former version count for as long as they run. */
function accessOf(state: State, user: User, service: Service): string | undefined {
  const among = (specs: ServiceSpec[]) =>
    specs.flatMap((spec) => rootEquivalentSettings(state, user, spec))[0];
  const former = among(formerReleases(state.table, service.id).map((made) => withSetup(service.spec, made)));
  return (
    among(currentAndNextSpecs(service)) ??
    (currentAndNextSpecs(service).some((spec) => 'why' in checkSpec({ ...spec, Name: service.ownName }))
      ? 'settings that this agent does not know'
      : undefined) ??
    (former && serviceTasks(state, service).some(({ isFormer }) => isFormer)
      ? `${former} in tasks of a previous version`
      : undefined)
  );
}

/**
 * True if the containers of `one` share more with `other` than a container network: its processes, IPC,
 * volumes or host network.
 */
const joins = (one: Service, other: Service): boolean =>
  currentAndNextSpecs(one)
    .flatMap(containerJoins)
    .some(
      ({ service, part }) =>
        service === other.name && (part !== 'network' || currentAndNextSpecs(other).some(isOnHostNetwork)),
    );

/**
 * Returns why the user may neither change the service nor enter its containers, as the rest of a sentence
 * about it.
 */
export const whyAdminOnly = (state: State, user: User, service: Service): string | null =>
  whyTied(state, user, service, (one) => accessOf(state, user, one));

/** Like `whyAdminOnly`, but for the time after the updates that are under way. */
export const isLatestSpecAdminOnly = (state: State, user: User, service: Service): boolean =>
  whyTied(state, user, service, (one) => rootEquivalentSettings(state, user, latestSpec(one))[0]) !== null;

function whyTied(
  state: State,
  user: User,
  service: Service,
  rootSetting: (one: Service) => string | undefined,
): string | null {
  const tied = new Set([service]);
  for (const one of tied) {
    const has = isStackOfUser(user, one.stack) ? rootSetting(one) : null;
    const why =
      has === null
        ? "is not in any of this user's stacks"
        : has && `has ${has}, which only an admin may have`;
    if (why) return one === service ? why : `shares processes or volumes with ${one.name}, which ${why}`;
    for (const other of state.services.values()) if (joins(one, other) || joins(other, one)) tied.add(other);
  }
  return null;
}

export const userRefusal = ({ name }: User, what: string, advice = 'ask an admin'): Failure =>
  failure('NOT_ALLOWED', `the user ${name} may not ${what}: ${advice}`);

export const refuseStackAccess = (user: User, stack: string | null | undefined): Failure | null =>
  isStackOfUser(user, stack)
    ? null
    : userRefusal(
        user,
        `use ${stack ? `the stack ${stack}` : 'services without a stack'}`,
        `this user has access to ${user.stacks.join(', ') || 'no stack'}`,
      );

export function refuseServiceAccess(
  state: State,
  user: User,
  service: Service,
  verb = 'change',
): Failure | null {
  const why = whyAdminOnly(state, user, service);
  return (
    refuseStackAccess(user, service.stack) ??
    (why === null ? null : userRefusal(user, `${verb} ${service.name}, since it ${why}`))
  );
}
