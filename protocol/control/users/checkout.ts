/**
 * Replaces the paths and file modes of a deployer's checkout by the stored ones, in services that it may not
 * change (rule A11).
 */
import type { User } from '../../base/contract/rights.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import { tryOr } from '../../base/failures/try-or.ts';
import { cleanPath, isBindPath } from '../../base/formats/folder.ts';
import { READS_FOLDERS_LABEL, SELINUX_LABEL } from '../../base/formats/labels.ts';
import { isStackOfUser } from '../../base/formats/rights.ts';
import type { Command, DeployCommand } from '../../base/input.ts';
import type { State } from '../../base/state.ts';
import { sameValue } from '../../base/wire/same.ts';
import { list, object, text } from '../../base/wire/shape.ts';
import { unpackFolder } from '../../model/files/folder.ts';
import { DEFAULT_FILE_MODE, type FileUse, fileUses } from '../../model/files/uses.ts';
import { readFileContent, type StoredFileContent } from '../../model/objects/files/content.ts';
import { readDeployFact, WRITTEN_PATHS_GROUP } from '../../model/services/deploy-facts.ts';
import { serviceNamed } from '../../model/services/find.ts';
import { rawMountsOf } from '../../model/services/options/mesh-socket.ts';
import { latestSpec } from '../../model/services/parts.ts';
import { withSpecLabels, writeGroup } from '../../model/services/write.ts';
import { specsChangedBy } from '../../model/volumes/search.ts';
import { rowSizeFault } from '../../rows/records/write.ts';
import { whyAdminOnly } from './host-access.ts';

/** How the deployer's file writes each of its paths, and the relative paths behind the stored ones. */
interface Checkout {
  given: ReadonlyMap<string, string>;
  stored: readonly { path: string; tail: string }[];
}
type Bytes = Pick<StoredFileContent, 'bytes' | 'isFolder'>;

const OWNER = 0o7700;
const OWNER_WRITES = 0o200;
const OTHERS_READ = 0o004;

const writtenPathsOf = ({ table }: State, id: string): Checkout['stored'] =>
  readDeployFact(table, id, WRITTEN_PATHS_GROUP, list(object({ path: text(4_096), tail: text(4_096) }))) ??
  [];

/** A path that begins with `$PWD` is absolute, and only its last part is sure to lie below the folder. */
const tailOf = (written: string): string => cleanPath(written.replace(/^~|^\/.*\/(?=.)/, ''));

/** Remembers the relative paths of a file, since a stored path does not show where its project ends. */
export function storeWrittenPaths(
  state: State,
  id: string,
  { spec }: { spec: ServiceSpec },
  { checkout = {} }: DeployCommand,
): void {
  const before = writtenPathsOf(state, id);
  const value = rawMountsOf(spec).flatMap((mount) => {
    if (mount.Type !== 'bind') return [];
    const path = mount.Source;
    const written = checkout[path];
    if (written === undefined) return before.find((one) => one.path === path) ?? [];
    return isBindPath(written) ? [] : { path, tail: tailOf(written) };
  });
  const body = { writes: Number.MAX_SAFE_INTEGER, value };
  if (!sameValue(value, before) && !rowSizeFault(state.config.tunables, WRITTEN_PATHS_GROUP, body))
    writeGroup(state, id, WRITTEN_PATHS_GROUP, value);
}

/** True if the compose file would give the stored path in another folder. */
function isSamePath(checkout: Checkout, given: string, stored: string): boolean {
  const written = checkout.given.get(given);
  if (written === undefined || given === stored) return given === stored;
  const tail = tailOf(written);
  const known = checkout.stored.find(({ path }) => path === stored);
  if (known && !isBindPath(written)) return tail === known.tail;
  return tail === '/' || stored.endsWith(tail);
}

/** Reads a label with a list of paths, or with a value for each path. */
function pathsIn(label: string | undefined): [string, unknown][] {
  const value: unknown = tryOr([], () => JSON.parse(label ?? '[]'));
  return Array.isArray(value) ? value.map((path) => [String(path), null]) : Object.entries(Object(value));
}

function withContainer(spec: ServiceSpec, changes: object): ServiceSpec {
  const all = Object.entries({ ...spec.TaskTemplate.ContainerSpec, ...changes });
  const kept = Object.fromEntries(all.filter(([, value]) => value !== undefined));
  const ContainerSpec = { ...kept, Image: spec.TaskTemplate.ContainerSpec.Image };
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, ContainerSpec } };
}

function withStoredPaths(checkout: Checkout, given: ServiceSpec, stored: ServiceSpec): ServiceSpec {
  const Mounts = rawMountsOf(given).map((mount) => {
    const held = rawMountsOf(stored).find(({ Target }) => Target === mount.Target);
    if (mount.Type !== 'bind' || held?.Type !== 'bind') return mount;
    return isSamePath(checkout, mount.Source, held.Source) ? { ...mount, Source: held.Source } : mount;
  });
  if (Mounts.length === 0) return given;
  const same = [READS_FOLDERS_LABEL, SELINUX_LABEL].filter((key) => {
    const paths = pathsIn(given.Labels?.[key]);
    const held = pathsIn(stored.Labels?.[key]);
    const isHeld = ([path, value]: [string, unknown]): boolean =>
      held.some(([other, its]) => its === value && isSamePath(checkout, path, other));
    return paths.length === held.length && paths.every(isHeld);
  });
  const labels = Object.fromEntries(same.map((key) => [key, stored.Labels?.[key]]));
  return withSpecLabels(withContainer(given, { Mounts }), labels);
}

/**
 * True if two uses of a file differ only by the umask. A file that others cannot read is sent as a secret,
 * with its owner, so the umask changes the kind and the owner too.
 */
function isSameUse(given: FileUse, stored: FileUse): boolean {
  if (given.name !== stored.name || given.place.Name !== stored.place.Name) return false;
  const { Mode: mode = DEFAULT_FILE_MODE, ...place } = given.place;
  const { Mode: held = DEFAULT_FILE_MODE, ...heldPlace } = stored.place;
  if ((mode & OWNER_WRITES) === 0) return sameValue(given.place, stored.place);
  const hasOwner = (mode & held & OTHERS_READ) === 0;
  return (mode & OWNER) === (held & OWNER) && (hasOwner || sameValue(place, heldPlace));
}

function withoutUmask({ bytes, isFolder }: Bytes): unknown {
  if (!isFolder) return bytes;
  return tryOr<unknown>(bytes, () =>
    unpackFolder(bytes).map(({ path, mode, content }) => [path, mode & OWNER, content]),
  );
}

const isFile = (one: Pick<FileUse, 'kind' | 'name'>, other: Pick<FileUse, 'kind' | 'name'>): boolean =>
  one.kind === other.kind && one.name === other.name;

/**
 * Pairs each file of a service with the stored one. Returns none if they differ by more than a umask
 * explains.
 */
function pairUses(given: ServiceSpec, stored: ServiceSpec): [FileUse, FileUse][] {
  const pairs = fileUses(stored).flatMap((held): [FileUse, FileUse][] => {
    const use = fileUses(given).find((one) => isSameUse(one, held));
    return use ? [[use, held]] : [];
  });
  return [given, stored].every((spec) => fileUses(spec).length === pairs.length) ? pairs : [];
}

function storedParts(state: State, user: User, command: DeployCommand): Partial<DeployCommand> {
  const specs = specsChangedBy(state, command);
  if (!isStackOfUser(user, command.stack) || specs.length < command.services.length) return {};
  const written = new Map(Object.entries(command.checkout ?? {}));
  const pairs: [FileUse, FileUse][] = [];
  const services = command.services.map((given) => {
    const held = serviceNamed(state, given.Name);
    if (held?.stack !== command.stack || whyAdminOnly(state, user, held) === null) return given;
    const stored = latestSpec(held);
    const own = pairUses(given, stored);
    pairs.push(...own);
    const { Configs, Secrets } = stored.TaskTemplate.ContainerSpec;
    const spec = own.length > 0 ? withContainer(given, { Configs, Secrets }) : given;
    return withStoredPaths({ given: written, stored: writtenPathsOf(state, held.id) }, spec, stored);
  });
  const files = (command.files ?? []).flatMap((file) => {
    const [, held] = pairs.find(([use]) => isFile(use, file)) ?? [];
    if (!held) return [file];
    const content = readFileContent(state, held.id);
    const isSame = content !== null && sameValue(withoutUmask(content), withoutUmask(file));
    const kept = { ...file, ...(isSame && content), kind: held.kind };
    const isNeeded = held.kind !== file.kind && services.flatMap(fileUses).some((use) => isFile(use, file));
    return isNeeded ? [kept, file] : [kept];
  });
  return { services, files };
}

export function withStoredPathsAndModes<Given extends Command>(
  state: State,
  user: User,
  given: Given,
): Given {
  const command: Command = given;
  return command.command === 'deploy' ? { ...given, ...storedParts(state, user, command) } : given;
}
