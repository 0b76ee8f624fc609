/** All types of objects. To add one, write its file in `types/` and add a line here. */

import type { FileKind } from '../../base/contract/files.ts';
import type { ObjectType } from './type.ts';
import { abandonedCopy } from './types/abandoned-copy.ts';
import { access, domainRule, publishedConsole } from './types/access.ts';
import { account } from './types/account.ts';
import { alertPause } from './types/alert-pause.ts';
import { backedUpReleases } from './types/backed-up-releases.ts';
import { backupRequest } from './types/backup-request.ts';
import { certificate } from './types/certificate.ts';
import { challenge } from './types/challenge.ts';
import { config } from './types/config.ts';
import { dataReturns } from './types/data-returns.ts';
import { dnsZone, zoneCheck } from './types/dns-zone.ts';
import { domainSettings } from './types/domain-settings.ts';
import { drillResult } from './types/drill-result.ts';
import { encryption } from './types/encryption.ts';
import { failover } from './types/failover.ts';
import { madeInvites, removedInvite } from './types/invite.ts';
import { login } from './types/login.ts';
import { backupHold, meshBackup, meshBackupKey } from './types/mesh-backup.ts';
import { meshSetting } from './types/mesh-setting.ts';
import { mute } from './types/mute.ts';
import { network } from './types/network.ts';
import { order } from './types/order.ts';
import { secret } from './types/secret.ts';
import { stackDeploys } from './types/stack-deploys.ts';
import { stackFile } from './types/stack-file.ts';
import { stackGrants } from './types/stack-grants.ts';
import { stackVolumes } from './types/stack-volumes.ts';
import { target } from './types/target.ts';
import { removedUser, user } from './types/user.ts';

/** the types that the API serves under `/files`, by their `kind` there */
export const FILE_TYPES = {
  config,
  secret,
  login,
  settings: domainSettings,
  account,
  challenge,
  order,
  certificate,
} satisfies Record<FileKind, ObjectType>;

// biome-ignore format: one line for each type
export const TYPES: ObjectType[] = [
  ...Object.values(FILE_TYPES),
  encryption,
  madeInvites,
  removedInvite,
  meshSetting,
  network,
  target,
  alertPause,
  mute,
  backupRequest,
  backedUpReleases,
  backupHold,
  meshBackup,
  meshBackupKey,
  drillResult,
  failover,
  dataReturns,
  abandonedCopy,
  stackDeploys,
  stackFile,
  dnsZone,
  zoneCheck,
  access,
  domainRule,
  publishedConsole,
  user,
  removedUser,
  stackVolumes,
  stackGrants,
];

/** Undefined for a type that only a later version knows. */
export const typeNamed = (word: string): ObjectType | undefined => TYPES.find(({ type }) => type === word);
