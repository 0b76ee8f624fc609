/** Replaces the paths and file modes of a deployer's checkout by the stored ones, in services that it may not change (rule A11). */
import type { User } from '../../base/contract/rights.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import { tryOr } from '../../base/failures/try-or.ts';
import { cleanPath } from '../../base/formats/folder.ts';
import { READS_FOLDERS_LABEL, SELINUX_LABEL } from '../../base/formats/labels.ts';
import { hasStack } from '../../base/formats/rights.ts';
import type { Command, Deploy } from '../../base/input.ts';
import type { State } from '../../base/state.ts';
import { sameValue } from '../../base/wire/same.ts';
import { unpackFolder } from '../../model/files/folder.ts';
import { READABLE, type Use, usesOf } from '../../model/files/uses.ts';
import { type Content, readContent } from '../../model/objects/files/content.ts';
import { serviceNamed } from '../../model/services/find.ts';
import { mountsOf } from '../../model/services/options/mesh-socket.ts';
import { withLabels } from '../../model/services/write.ts';
import { specsAfter } from '../../model/volumes/search.ts';
import { wantedSpec } from './grants.ts';
import { whyBarred } from './host-access.ts';

type Checkout = ReadonlyMap<string, string>;
type Bytes = Pick<Content, 'bytes' | 'isFolder'>;

const OWNER = 0o7700;
const OWNER_WRITES = 0o200;
const OTHERS_READ = 0o004;

/** True if the compose file would give the stored path in another folder. */
function isSamePath(checkout: Checkout, given: string, stored: string): boolean {
  const written = checkout.get(given);
  if (written === undefined || given === stored) return given === stored;
  // A path that begins with `$PWD` is absolute, and only its last part is sure to lie below the folder.
  const tail = cleanPath(written.replace(/^~|^\/.*\/(?=.)/, ''));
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
  const Mounts = mountsOf(given).map((mount) => {
    const held = mountsOf(stored).find(({ Target }) => Target === mount.Target);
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
  return withLabels(withContainer(given, { Mounts }), labels);
}

/** True if two uses of a file differ only by the umask. A file that others cannot read is sent as a secret, with its owner, so the umask changes the kind and the owner too. */
function isSameUse(given: Use, stored: Use): boolean {
  if (given.name !== stored.name || given.place.Name !== stored.place.Name) return false;
  const { Mode: mode = READABLE, ...place } = given.place;
  const { Mode: held = READABLE, ...heldPlace } = stored.place;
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

const isFile = (one: Pick<Use, 'kind' | 'name'>, other: Pick<Use, 'kind' | 'name'>): boolean =>
  one.kind === other.kind && one.name === other.name;

/** Pairs each file of a service with the stored one. Returns none if they differ by more than a umask explains. */
function pairUses(given: ServiceSpec, stored: ServiceSpec): [Use, Use][] {
  const pairs = usesOf(stored).flatMap((held): [Use, Use][] => {
    const use = usesOf(given).find((one) => isSameUse(one, held));
    return use ? [[use, held]] : [];
  });
  return [given, stored].every((spec) => usesOf(spec).length === pairs.length) ? pairs : [];
}

function storedParts(state: State, user: User, command: Deploy): Partial<Deploy> {
  const specs = specsAfter(state, command);
  if (!hasStack(user, command.stack) || specs.length < command.services.length) return {};
  const checkout = new Map(Object.entries(command.checkout ?? {}));
  const pairs: [Use, Use][] = [];
  const services = command.services.map((given) => {
    const held = serviceNamed(state, given.Name);
    if (held?.stack !== command.stack || whyBarred(state, user, held) === null) return given;
    const stored = wantedSpec(held);
    const own = pairUses(given, stored);
    pairs.push(...own);
    const { Configs, Secrets } = stored.TaskTemplate.ContainerSpec;
    const spec = own.length > 0 ? withContainer(given, { Configs, Secrets }) : given;
    return withStoredPaths(checkout, spec, stored);
  });
  const files = (command.files ?? []).flatMap((file) => {
    const [, held] = pairs.find(([use]) => isFile(use, file)) ?? [];
    if (!held) return [file];
    const content = readContent(state, held.id);
    const isSame = content !== null && sameValue(withoutUmask(content), withoutUmask(file));
    const kept = { ...file, ...(isSame && content), kind: held.kind };
    const isNeeded = held.kind !== file.kind && services.flatMap(usesOf).some((use) => isFile(use, file));
    return isNeeded ? [kept, file] : [kept];
  });
  return { services, files };
}

export function withStoredCheckout<Given extends Command>(state: State, user: User, given: Given): Given {
  const command: Command = given;
  return command.command === 'deploy' ? { ...given, ...storedParts(state, user, command) } : given;
}
