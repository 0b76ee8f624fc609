/**
 * Keeps a task from getting an empty folder in place of files that exist on the client's machine (rule D6).
 */

import { emptyCandidate } from '../../../auction/candidates/candidates.ts';
import { specifiedSlots } from '../../../auction/slots/slots.ts';
import type { Failure } from '../../../base/contract/errors.ts';
import type { ClientBindSource } from '../../../base/contract/local-files.ts';
import type { DeployResult } from '../../../base/contract/results.ts';
import { failure } from '../../../base/failures/errors.ts';
import { isPathWithin } from '../../../base/formats/folder.ts';
import { hasTemplate } from '../../../base/formats/templates.ts';
import type { HostId } from '../../../base/identity.ts';
import type { DeployCommand } from '../../../base/input.ts';
import { slotIndex } from '../../../base/slot.ts';
import type { State } from '../../../base/state.ts';
import { shortList } from '../../../base/text/few-of.ts';
import { shellQuote, shoalCommand } from '../../../base/text/shell-word.ts';
import { hostName, knownHosts, sortedNames } from '../../../membership/verdict/view.ts';
import { unmetConstraint } from '../../../model/services/constraints/parse.ts';
import { isFailure } from '../../../model/services/find.ts';
import { hostRequirementsOf } from '../../../model/services/options/index.ts';
import { isGlobal, readService, type Service } from '../../../model/services/read.ts';
import { followedWriterFolders, readOnlyBindsOf } from '../../../model/services/read-folders.ts';
import { nextReleaseOf } from '../../../model/services/releases/next.ts';
import { homeWithData, volumeExists, volumeHome } from '../../../model/volumes/home.ts';
import { volumeSources } from '../../../model/volumes/of-slot.ts';
import { applyPendingRelease } from '../../change/release.ts';
import { formerlyCopiedPaths } from '../../notes/former-copies.ts';
import { copyState } from '../copy-state.ts';
import { executeCommand, withAssumedBackup } from '../execute.ts';

/** A file or folder of the client, with the answers of the hosts about its path. */
export interface ComparedLocalFile extends ClientBindSource {
  filled: HostId[];
  empty: HostId[];
  silent: HostId[];
  /** the client runs on this host, or both see the same file system */
  isHere: boolean;
}

/** A path that shoal must not create, with the hosts that have answered that they lack it. */
export interface AbsentPath {
  path: string;
  lacking: HostId[];
}

/** One service that mounts the file or folder, with the state before and after the deploy. */
interface Use {
  before: State;
  after: State;
  service: Service;
  file: ComparedLocalFile;
}

/**
 * Returns the notes for the operator, or refuses. A deploy that is refused for another reason gets no notes,
 * and gives that reason itself.
 */
export function checkLocalFiles(
  before: State,
  command: DeployCommand,
  files: readonly ComparedLocalFile[],
  absent: readonly AbsentPath[] = [],
): string[] | Failure {
  const after = copyState(before);
  const results = executeCommand(after, withAssumedBackup(command)) as DeployResult[] | Failure;
  if (isFailure(results)) return [];
  for (const { id } of results) {
    const next = nextReleaseOf(after.table, id);
    if (next) applyPendingRelease(after, id, next);
  }
  const services = results.flatMap(({ id }) => readService(after.table, id) ?? []);
  const written = services.flatMap(({ spec }) => volumeSources(spec));
  const verdicts = services.flatMap((service) => {
    const uses = files.map((file): Use => ({ before, after, service, file }));
    const refusal = uncreatedPath(after, service, absent) ?? missingFiles(uses, written);
    return refusal ?? uses.flatMap((use) => judge(use, written) ?? []);
  });
  const refusals = verdicts.flatMap((verdict) => (typeof verdict === 'string' ? [] : verdict.message));
  if (refusals.length === 0) return verdicts.filter((verdict) => typeof verdict === 'string');
  return failure(
    'BAD_SPEC',
    refusals.length === 1 ? refusals[0]! : ['nothing deployed:', ...refusals].join('\n'),
  );
}

/**
 * Returns a refusal, a note, or null if the task gets the client's files. `written`: all paths that the
 * deploy writes.
 */
function judge(use: Use, written: readonly string[]): Failure | string | null {
  const { spec } = use.service;
  if (volumeSources(spec).includes(use.file.path)) return isGlobal(spec) ? onEachHost(use) : atHome(use);
  const home = followedHome(use);
  if (home !== undefined && readOnlyBindsOf(spec).some(({ Source }) => Source === use.file.path))
    return written.includes(use.file.path) ? null : besideWriter(use, home);
  return hostRequirementsOf(spec).includes(`path:${use.file.path}`) ? whereItExists(use) : null;
}

/** Returns the host to which a service follows the writers of its folders. */
const followedHome = ({ after, service }: Use): HostId | undefined =>
  followedWriterFolders(service.spec).flatMap((path) => volumeHome(after, path) ?? [])[0];

/** Judges a path that a service reads on the host of a writer. */
function besideWriter(use: Use, home: HostId): Failure | string | null {
  const { before, after, file } = use;
  if (!file.isOfProject) return null;
  if (file.filled.includes(home) || file.silent.includes(home)) return otherFilesNote(use, [home]);
  if (!file.isFile && homeWithData(before, file.path) === home) return emptyNote(use, [home]);
  const host = hostName(after, home);
  return failure(
    'BAD_SPEC',
    `${inPlace(use, host)}, where it has to run to see what another service writes: copy it to ${file.path} on ${host}`,
  );
}

/** Refuses if the service would create a path with `create_host_path: false`, as Compose does. */
function uncreatedPath(after: State, service: Service, absent: readonly AbsentPath[]): Failure | null {
  for (const { path, lacking } of absent) {
    if (hasTemplate(path) || !volumeSources(service.spec).includes(path)) continue;
    const home = volumeHome(after, path);
    const hosts = isGlobal(service.spec) ? specifiedSlots(after, service).map(slotIndex) : home && [home];
    // Without a home, any host may run the service later, and one that has the path is preferred.
    const isNowhere = knownHosts(after).every((host) => lacking.includes(host));
    const without = lacking.filter((host) => (hosts ? hosts.includes(host) : isNowhere));
    if (without.length === 0) continue;
    return failure(
      'BAD_SPEC',
      `${service.name}: ${path} does not exist on ${sortedNames(after, without).join(', ')}, and its mount has \`create_host_path: false\`: create it there, or mount its disk`,
    );
  }
  return null;
}

const MAX_NAMED = 3;

/**
 * Refuses if a service gets a new read-only mount, and a host on which it will run lacks some of the client's
 * files in it. Files that a service writes count only if the mount replaces a copy of them.
 */
function missingFiles(uses: readonly Use[], written: readonly string[]): Failure | null {
  const [use] = uses;
  if (!use) return null;
  const { before, after, service } = use;
  const held = before.services.get(service.id)?.spec;
  const copied = formerlyCopiedPaths(held, service.spec);
  const had = held ? readOnlyBindsOf(held).map(({ Source }) => Source) : [];
  const followed = followedWriterFolders(service.spec);
  const writers = followed.length > 0 ? followed : written;
  const isNeeded = (file: ComparedLocalFile, mount: string): boolean => {
    if (!file.isFile || !isPathWithin(file.path, mount)) return false;
    if (copied.includes(mount)) return true;
    const isWritten = writers.some((folder) => isPathWithin(file.path, folder));
    return !had.includes(mount) && file.isOfProject && file.path !== mount && !isWritten;
  };
  for (const { Source: path } of readOnlyBindsOf(service.spec)) {
    const files = uses.map(({ file }) => file).filter((file) => isNeeded(file, path));
    const mounted = uses.find(({ file }) => file.path === path);
    for (const host of hostsOfReader(use, mounted?.file.filled ?? [])) {
      const lacking = files.filter(({ filled }) => !filled.includes(host));
      if (lacking.length === 0) continue;
      const name = hostName(after, host);
      if (lacking.some(({ silent }) => silent.includes(host)))
        return failure(
          'BAD_SPEC',
          `${service.name}: ${name} did not report whether it has ${path}: try again`,
        );
      const names = lacking.map((file) => file.written);
      const instead = copied.includes(path) ? ' instead of a copy' : '';
      return failure(
        'BAD_SPEC',
        `${service.name} will mount ${path} on ${name}${instead}, but ${name} lacks ${shortList(names, MAX_NAMED)}: copy what is missing to ${name}, or delete it on this machine if it is not needed`,
      );
    }
  }
  return null;
}

/**
 * Lists the hosts on which a service may mount a path for reading. `holders`: the hosts that have files
 * there.
 */
function hostsOfReader(use: Use, holders: readonly HostId[]): HostId[] {
  const { after, service } = use;
  if (isGlobal(service.spec)) return specifiedSlots(after, service).map(slotIndex);
  const home = followedHome(use);
  if (home !== undefined) return [home];
  const able = knownHosts(after).filter((host) => isAllowed(use, host));
  const holding = able.filter((host) => holders.includes(host));
  return holding.length > 0 ? holding : able;
}

function isAllowed({ after, service }: Use, host: HostId): boolean {
  const constraints = service.spec.TaskTemplate.Placement?.Constraints ?? [];
  return unmetConstraint(emptyCandidate(after, host), constraints) === null;
}

/** Judges a folder that the tasks write to on one host. */
function atHome(use: Use): Failure | string | null {
  const { before, after, file } = use;
  const { path, written, isFile, filled, empty, silent } = file;
  const home = volumeHome(after, path);
  if (home === null) {
    // The service has no replica, or no host can take it now.
    const mayStartElsewhere = specifiedSlots(after, use.service).length > 0;
    if (filled.length > 0 && !mayStartElsewhere) return null;
    if (filled.length === 0) return refusal(use, 'the hosts', `copy it to ${path} on a host`);
    return refusal(
      use,
      'whichever host runs it later, since none can run it now',
      `let it run on ${namesOf(use, filled)}`,
    );
  }
  const host = hostName(after, home);
  if (filled.includes(home)) return otherFilesNote(use, [home]);
  if (silent.includes(home)) {
    if (volumeExists(before, path)) return otherFilesNote(use, [home]);
    return failure(
      'BAD_SPEC',
      `${use.service.name}: ${host} did not report whether it has ${path}: try again`,
    );
  }
  // An operator has chosen this folder, or it had files that the tasks have deleted since.
  if (!isFile && homeWithData(before, path) === home) return emptyNote(use, [home]);
  if (isFile)
    return refusal(
      use,
      host,
      `copy it to ${path} on ${host}${empty.includes(home) ? ', in place of the folder' : ''}`,
    );
  const create = empty.includes(home) ? '' : `create the folder on ${host} and `;
  return refusal(
    use,
    host,
    `copy it with \`tar -C ${shellQuote(path)} -cf - . | ${shoalCommand('volume', 'restore', path, '--host', host)}\`, but no deploy will update that copy. To start without the files of ${written}, ${create}run \`${shoalCommand('volume', 'use', path, host)}\``,
  );
}

/**
 * Judges a folder of a global service. A path outside of the project, such as /var/lib/agent, means each
 * host's own folder.
 */
function onEachHost(use: Use): Failure | string | null {
  const { before, after, service, file } = use;
  if (!file.isOfProject && !file.isFile) return null;
  const hosts = specifiedSlots(after, service).map(slotIndex);
  const without = hosts.filter((host) => !file.filled.includes(host) && !file.silent.includes(host));
  if (without.length === 0) return otherFilesNote(use, hosts);
  const held = before.services.get(service.id);
  // The service's own task may have written the client's files.
  if (file.isHere && !file.isFile && held && volumeSources(held.spec).includes(file.path))
    return emptyNote(use, without);
  return refusal(use, namesOf(use, without), `copy it to ${file.path} on each host`);
}

/**
 * Judges a path that shoal never creates. Hosts without it take no task, but a host with an empty folder
 * would.
 */
function whereItExists(use: Use): Failure | string | null {
  const { file } = use;
  if (!file.isOfProject) return null;
  const isAble = (host: HostId): boolean => isAllowed(use, host);
  const empty = file.empty.filter(isAble);
  if (empty.length === 0) return otherFilesNote(use, file.filled.filter(isAble));
  return failure(
    'BAD_SPEC',
    `${inPlace(use, namesOf(use, empty))}: copy it to ${file.path} there, or delete that empty folder`,
  );
}

const namesOf = ({ after }: Use, hosts: readonly HostId[]): string => sortedNames(after, hosts).join(', ');

const inPlace = ({ service, file }: Use, where: string): string =>
  `${service.name} would get an empty folder in place of ${file.written} on ${where}`;

/** A host's copy of the sources would hide the code of every later build. */
function adviceOnSources({ service, file }: Use): string | null {
  if (!file.builtInto?.includes(service.name)) return null;
  return 'Its image is built from that folder, so remove the mount: let the Dockerfile copy the code, and keep any data in a named volume';
}

function refusal(use: Use, where: string, otherwise: string): Failure {
  const relative = use.file.written.startsWith('.') ? '' : 'a relative path and ';
  const advice =
    adviceOnSources(use) ??
    `If the service only reads it, mount it as ${relative}read-only (:ro), and small files are deployed with it. Otherwise ${otherwise}`;
  return failure('BAD_SPEC', `${inPlace(use, where)}. ${advice}`);
}

const emptyNote = (use: Use, hosts: readonly HostId[]): string =>
  `${use.service.name}: ${use.file.path} has no files on ${namesOf(use, hosts)}, and the files on this machine are not copied there`;

function otherFilesNote(use: Use, hosts: readonly HostId[]): string | null {
  const { after, service, file } = use;
  const others = hosts.filter((host) => !(file.isHere && host === after.self));
  if (others.length === 0 || !file.isOfProject) return null;
  const note = `${service.name} uses ${file.path} on ${namesOf(use, others)}: changes to ${file.written} on this machine do not reach it`;
  const advice = adviceOnSources(use);
  return advice ? `${note}. ${advice}` : note;
}
