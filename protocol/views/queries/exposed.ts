/** Tells operators what removed hosts could read (rule S2). */

import type { FileKind } from '../../base/contract/files.ts';
import type { State } from '../../base/state.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { exposedAlertTargets, objectsExposedToRemoved } from '../../model/objects/exposed.ts';
import { allFileVersions } from '../../model/objects/files/versions.ts';
import { publicZoneType } from '../../model/objects/types/dns-zone.ts';
import { meshBackupKeyType } from '../../model/objects/types/mesh-backup.ts';
import { readAcmeDocument } from '../../network/domains/documents.ts';
import { isBackupPassword, removedReadersOf } from './files.ts';

const removed = (hosts: string[]): string =>
  `the removed ${hosts.length === 1 ? 'host' : 'hosts'} ${hosts.join(', ')}`;

/**
 * Returns one line for each exposed secret, login, certificate and target of alerts, with the way to replace
 * it.
 */
export const exposedSecretWarnings = (state: State): string[] => [
  ...(['secret', 'login', 'certificate'] as const).flatMap((kind) => {
    const names = new Set(allFileVersions(state.table).flatMap((one) => (one.kind === kind ? one.name : [])));
    return [...names].sort().flatMap((name) => {
      const hosts = removedReadersOf(state, kind, name);
      return hosts.length === 0 ? [] : `${removed(hosts)} could read ${adviceFor(state, kind, name)}`;
    });
  }),
  ...exposedAlertTargets(state).map(
    ({ name, hosts }) =>
      `${removed(hosts)} could read the URL of the alert target ${name}: give it a new one with \`${shoalCommand('notify', 'add', '--name', name)}\``,
  ),
  ...objectsExposedToRemoved(state, publicZoneType).map(
    ({ name, hosts }) =>
      `${removed(hosts)} could read the key of the zone ${name}: revoke it, and set a new one with \`${shoalCommand('domain', 'zone', 'add', name)}\``,
  ),
  ...objectsExposedToRemoved(state, meshBackupKeyType).map(
    ({ hosts }) =>
      `${removed(hosts)} could read the password and credentials of the mesh's backups: revoke the credentials, and start a new repository with a new password using \`shoal backups set ADDRESS\`. Keep the old password for the old backups`,
  ),
];

function adviceFor(state: State, kind: FileKind, name: string): string {
  if (kind === 'secret' && isBackupPassword(state, name))
    return `the backup password ${name}: first change it in the repository with \`restic key passwd\`, or shoal is locked out, and then run \`${shoalCommand('secret', 'set', name)}\``;
  if (kind === 'secret')
    return `the secret ${name}: give it a new value with \`${shoalCommand('secret', 'set', name)}\``;
  if (kind === 'login')
    return `the login for ${name}: change its password or token, and run \`${shoalCommand('login', name)}\``;
  const remedy =
    readAcmeDocument(state, 'certificate', name)?.authority === null
      ? `store one with a new key using \`${shoalCommand('domain', 'cert', name, 'CHAIN', 'KEY')}\``
      : 'shoal orders a new one as long as a service has the domain, see `shoal domain ls`';
  return `the key of the certificate of ${name}: ${remedy}`;
}
