/** All types of objects. To add one, write its file in `types/` and add a line here. */

import type { FileKind } from '../../base/contract/files.ts';
import type { ObjectType } from './type.ts';
import { abandonedCopyType } from './types/abandoned-copy.ts';
import { accessRuleType, domainRuleType, keptRulesType, publishedConsoleType } from './types/access.ts';
import { acmeAccountType } from './types/account.ts';
import { alertPauseType } from './types/alert-pause.ts';
import { backedUpReleasesType } from './types/backed-up-releases.ts';
import { backupRequestType } from './types/backup-request.ts';
import { begunRestoreType } from './types/begun-restore.ts';
import { certificateType } from './types/certificate.ts';
import { acmeThumbprintType } from './types/challenge.ts';
import { configType } from './types/config.ts';
import { dataRewindsType } from './types/data-returns.ts';
import { publicZoneType, zoneRereadRequestType } from './types/dns-zone.ts';
import { domainSettingsType } from './types/domain-settings.ts';
import { drillResultType } from './types/drill-result.ts';
import { encryptionType } from './types/encryption.ts';
import { failoverType } from './types/failover.ts';
import { inviteListType, revokedInviteType } from './types/invite.ts';
import { registryLoginType } from './types/login.ts';
import { backupPausesType, meshBackupKeyType, meshBackupType } from './types/mesh-backup.ts';
import { swarmSettingType } from './types/mesh-setting.ts';
import { muteType } from './types/mute.ts';
import { networkType } from './types/network.ts';
import { acmeOrderType } from './types/order.ts';
import { removedFoldersType } from './types/removed-folders.ts';
import { removedJobsType } from './types/removed-jobs.ts';
import { removedNamesType } from './types/removed-names.ts';
import { secretType } from './types/secret.ts';
import { stackDeploysType } from './types/stack-deploys.ts';
import { composeFileType } from './types/stack-file.ts';
import { stackGrantsType } from './types/stack-grants.ts';
import { stackVolumesAndExpiryType } from './types/stack-volumes.ts';
import { alertTargetType } from './types/target.ts';
import { meshUserType, removedUserType } from './types/user.ts';

/** the types that the API serves under `/files`, by their `kind` there */
export const FILES_API_TYPES = {
  config: configType,
  secret: secretType,
  login: registryLoginType,
  settings: domainSettingsType,
  account: acmeAccountType,
  challenge: acmeThumbprintType,
  order: acmeOrderType,
  certificate: certificateType,
} satisfies Record<FileKind, ObjectType>;

// biome-ignore format: one line for each type
export const OBJECT_TYPES: ObjectType[] = [
  ...Object.values(FILES_API_TYPES),
  encryptionType,
  inviteListType,
  revokedInviteType,
  swarmSettingType,
  networkType,
  alertTargetType,
  alertPauseType,
  muteType,
  backupRequestType,
  backedUpReleasesType,
  backupPausesType,
  meshBackupType,
  meshBackupKeyType,
  drillResultType,
  failoverType,
  dataRewindsType,
  begunRestoreType,
  abandonedCopyType,
  removedFoldersType,
  removedJobsType,
  removedNamesType,
  stackDeploysType,
  composeFileType,
  publicZoneType,
  zoneRereadRequestType,
  accessRuleType,
  domainRuleType,
  keptRulesType,
  publishedConsoleType,
  meshUserType,
  removedUserType,
  stackVolumesAndExpiryType,
  stackGrantsType,
];

/** Undefined for a type that only a later version knows. */
export const objectTypeNamed = (word: string): ObjectType | undefined =>
  OBJECT_TYPES.find(({ type }) => type === word);
