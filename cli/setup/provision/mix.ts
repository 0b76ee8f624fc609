/** Refuses to install a release that does not work in one mesh with the other hosts (rule K6). */

import type { HostInfo } from '../../../protocol/base/contract/api.ts';
import { isOlderVersion, oldestCompatibleRelease } from '../../../protocol/base/formats/releases.ts';
import { shoalCommand } from '../../../protocol/base/text/shell-word.ts';
import { badRequest } from '../../base/failure.ts';
import { versionText } from '../../base/process/own-version.ts';
import type { Processor } from '../../install/archive.ts';

type Host = Pick<HostInfo, 'id' | 'name' | 'version' | 'build'>;

/** A host that is about to get a version. One that is no member yet has no id. */
export interface Installation {
  id?: string | undefined;
  name: string;
  version: string;
  processor?: Processor | undefined;
}

function isTooOldFor(version: string, newer: string): boolean {
  const oldest = oldestCompatibleRelease(newer);
  return oldest !== null && isOlderVersion(version, oldest);
}

/** Versions that differ only in their last number belong to one release. */
const releaseOf = (version: string): string => version.split('.', 2).join('.');

const isOlderRelease = (version: string, than: string): boolean =>
  isOlderVersion(releaseOf(version), releaseOf(than));

/** Lists the members that are away, and that would block deploys once the others run this version. */
export const hostsLeftBehind = (hosts: readonly HostInfo[], version: string): HostInfo[] =>
  hosts.filter((host) => host.state !== 'alive' && isOlderRelease(host.version, version));

/** Throws CommandError for a new host with an older release than all members, which would refuse it. */
export function checkNewHostRelease(hosts: readonly Host[], { name, version }: Installation): void {
  const [member] = hosts;
  if (!member || !hosts.every((host) => isOlderRelease(version, host.version))) return;
  throw badRequest(
    `the mesh runs ${member.version}, and ${name} would run ${version}: use a package of ${releaseOf(member.version)}`,
  );
}

/**
 * Throws CommandError if the mesh would have incompatible versions after any of the installations, which
 * happen in this order.
 */
export function checkVersionMix(hosts: readonly Host[], installations: readonly Installation[]): void {
  let others = hosts;
  for (const installation of installations) {
    const { id = '', name, version } = installation;
    others = others.filter((host) => host.id !== id);
    const newer = others.find((host) => isTooOldFor(version, host.version));
    if (newer) throw badRequest(oldPackageText(newer, installation));
    // Allow this if the mesh already has incompatible versions, since upgrading host by host is how that
    // ends.
    const older = others.filter((host) => isTooOldFor(host.version, version));
    const isMixed = (old: Host) => hosts.some((host) => isTooOldFor(old.version, host.version));
    if (!older.every(isMixed)) throw badRequest(oldHostsText(hosts, installation));
    others = [...others, { id, name, version }];
  }
}

function oldPackageText(newer: Host, { name, version }: Installation): string {
  const oldest = oldestCompatibleRelease(newer.version);
  return (
    `${newer.name} runs ${newer.version}, which can share a mesh only with ${oldest} or later, and ${name} would run ${version}: ` +
    `use a package of ${oldest} or later`
  );
}

function oldHostsText(hosts: readonly Host[], { version, processor = 'x64' }: Installation): string {
  const oldest = oldestCompatibleRelease(version);
  const old = hosts.filter((host) => isTooOldFor(host.version, version));
  const names = old.map(({ name }) => name).sort();
  const versions = [...new Set(old.map(versionText))].join(' and ');
  const command = shoalCommand(
    'host',
    'upgrade',
    ...names,
    '--package',
    `shoal-${oldest}.0-linux-${processor}.tgz`,
  );
  return (
    `${names.join(', ')} ${old.length > 1 ? 'run' : 'runs'} ${versions}, and ${version} can share a mesh only with ${oldest} or later: ` +
    `install ${oldest} first, with \`${command}\``
  );
}
