/** Reads `volumes` and `tmpfs` of a service: named volumes, bind mounts and tmpfs mounts. */

import {
  BIND_PROPAGATIONS,
  isBindPath,
  isSystemDataPath,
  isSystemPath,
} from '../../../protocol/base/formats/folder.ts';
import type { SelinuxRelabel } from '../../../protocol/base/formats/selinux.ts';
import { VOLUME_NAME_PATTERN } from '../../../protocol/base/formats/spec.ts';
import type { MountDraft, ServiceDraft } from '../draft.ts';
import type { Value } from '../read/tree.ts';
import {
  expected,
  readBytes,
  readChoice,
  readFlag,
  readInteger,
  readList,
  readText,
  reject,
  rejectUnsupported,
  type Scope,
} from '../read/values.ts';
import { field, honoured, type Key, type Keys, needless, noEffect, readKeys, refused } from './key.ts';

const NOTHING_TO_READ = 'an anonymous volume starts empty: name it, or remove read_only and subpath';
const RELABELS = ['z', 'Z'] as const;

/**
 * Mount flags that give no option: they are defaults, matter only on other systems, or have no field in
 * Docker's mounts.
 */
const FREE = new Set(['ro', 'rw', 'z', 'Z', 'cached', 'delegated', 'consistent']);
const isPropagation = (word: string): boolean => BIND_PROPAGATIONS.some((known) => known === word);

const isPath = (source: string): boolean => /^[./~]/.test(source);

/** Returns Docker's options for the words after the path, or the first unknown word. */
const shortOptions = (type: 'volume' | 'bind', words: string[]): object | string | undefined => {
  const special = words.filter((word) => !FREE.has(word));
  const unknown = special.find((word) => (type === 'bind' ? !isPropagation(word) : word !== 'nocopy'));
  if (unknown !== undefined) return unknown;
  if (special.length === 0) return undefined;
  return type === 'bind' ? { Propagation: special[0] } : { NoCopy: true };
};

export const readShortMount = (value: Value, scope: Scope): MountDraft | undefined => {
  const text = readText(value, scope);
  if (text === undefined) return undefined;
  const isAnonymous = /^\/[^:]+$/.test(text);
  const [source = '', target, last = '', ...rest] = isAnonymous ? ['', text] : text.split(':');
  const type = isPath(source) ? 'bind' : 'volume';
  if (
    (type === 'volume' && !isAnonymous && !VOLUME_NAME_PATTERN.test(source)) ||
    !target?.startsWith('/') ||
    rest.length > 0
  )
    return expected(value, scope, 'NAME:/PATH or ./FOLDER:/PATH, optionally with :ro');
  const words = last === '' ? [] : last.split(',');
  const options = shortOptions(type, words);
  if (typeof options === 'string')
    return reject(
      value,
      scope,
      `'${options}' is not an option of a ${NOUNS[type]}; use ro, or remove the option`,
    );
  return {
    at: value.at,
    folder: scope.folder,
    type,
    source,
    target,
    readOnly: words.includes('ro'),
    relabel: type === 'bind' ? RELABELS.find((word) => words.includes(word)) : undefined,
    options,
  };
};

const NOUNS = { volume: 'volume', bind: 'bind mount' };

export const MOUNTED_VOLUME_KEYS: Keys<{ NoCopy?: boolean; Subpath?: string }> = {
  labels: noEffect('put them under the top-level volumes key'),
  nocopy: field('NoCopy', readFlag),
  subpath: field('Subpath', readText),
};

export const MOUNTED_FOLDER_KEYS: Keys<{
  Propagation?: string;
  relabel?: SelinuxRelabel;
  mayCreate?: boolean;
}> = {
  create_host_path: field('mayCreate', readFlag),
  propagation: field('Propagation', (value, scope) => readChoice(value, scope, BIND_PROPAGATIONS)),
  recursive: refused('remove it: mounts inside the folder are always included'),
  selinux: field('relabel', (value, scope) => readChoice(value, scope, RELABELS)),
};

export const TMPFS_KEYS: Keys<{ SizeBytes?: number; Mode?: number }> = {
  mode: field('Mode', (value, scope) => readInteger(value, scope, 0, 0o7777, 'permissions, such as 01777')),
  size: field('SizeBytes', readBytes),
};

interface Long {
  type?: string;
  source?: string;
  target?: string;
  readOnly?: boolean;
  isShared?: boolean;
  isData?: boolean;
  volume?: object;
  bind?: object;
  tmpfs?: object;
}

/** Reads the options of one type of mount. */
const optionsOf = <T extends object>(type: MountDraft['type'], keys: Keys<T>): Key<Long> =>
  honoured((value, draft, scope) => {
    const options = {};
    readKeys<T>(keys, value, options as T, scope);
    draft[type] = options;
  });

/** Settings that only shoal knows. */
const OWN_KEYS: Keys<Long> = { shared: field('isShared', readFlag), data: field('isData', readFlag) };

export const LONG_MOUNT_KEYS: Keys<Long> = {
  type: field('type', readText),
  source: field('source', readText),
  target: field('target', readText),
  read_only: field('readOnly', readFlag),
  volume: optionsOf('volume', MOUNTED_VOLUME_KEYS),
  bind: optionsOf('bind', MOUNTED_FOLDER_KEYS),
  tmpfs: optionsOf('tmpfs', TMPFS_KEYS),
  image: refused('use a named volume'),
  consistency: needless('mounts are always fully consistent'),
  'x-shoal': honoured((value, draft, scope) => readKeys(OWN_KEYS, value, draft, scope)),
};

const TYPES = ['volume', 'bind', 'tmpfs'] as const;

/** Returns one line about a wrong source of a mount, or undefined. */
const sourceFault = (type: MountDraft['type'], source: string | undefined): string | undefined => {
  if (type === 'tmpfs') return source === undefined ? undefined : 'remove source: a tmpfs mount has none';
  if (type === 'bind') {
    const isFolder = source !== undefined && isPath(source);
    return isFolder ? undefined : 'expected source, a path that starts with /, ./ or ~/';
  }
  if (source === undefined) return undefined;
  if (isPath(source)) return `'${source}' is a path on the host: use type: bind`;
  return VOLUME_NAME_PATTERN.test(source) ? undefined : `'${source}' is not a valid volume name`;
};

/** Returns one line about a mount that cannot be marked as data, or undefined. */
function dataFault({ isData, type, source = '', readOnly, isShared }: Long): string | undefined {
  if (!isData || (type !== 'bind' && type !== 'tmpfs' && source === '')) return undefined;
  if (type !== 'bind' || readOnly || isShared)
    return 'remove `data: true`: it is only for a volume without a source, or a writable bind mount that is not shared';
  const isOfHost = isBindPath(source) && isSystemPath(source) && !isSystemDataPath(source);
  return isOfHost ? `remove \`data: true\`: each host needs its own ${source}` : undefined;
}

const readLong = (value: Value, scope: Scope): MountDraft | undefined => {
  const draft: Long = {};
  readKeys(LONG_MOUNT_KEYS, value, draft, scope);
  const { source, target, readOnly = false, isShared, isData } = draft;
  const type = TYPES.find((known) => known === (draft.type ?? 'volume'));
  if (!type)
    return rejectUnsupported(value, scope, `type ${draft.type} is not supported; use a named volume`);
  const foreign = TYPES.find((other) => other !== type && draft[other] !== undefined);
  if (foreign) return reject(value, scope, `${foreign} has no meaning with type: ${type}`);
  const fault = sourceFault(type, source) ?? dataFault(draft);
  if (fault !== undefined) return reject(value, scope, fault);
  if (!target?.startsWith('/')) return reject(value, scope, 'expected target, a path that starts with /');
  if (type === 'tmpfs' && readOnly)
    return reject(value, scope, 'remove read_only: a tmpfs mount starts empty');
  if (isShared && type !== 'bind')
    return reject(
      value,
      scope,
      'only a bind mount can be marked as shared here: for a volume, add `x-shoal: {shared: true}` under the top-level volumes key',
    );
  const { relabel, mayCreate, ...given }: Pick<MountDraft, 'relabel' | 'mayCreate'> = draft[type] ?? {};
  if (type === 'volume' && source === undefined && (readOnly || 'Subpath' in given))
    return reject(value, scope, NOTHING_TO_READ);
  const options = Object.keys(given).length > 0 ? given : undefined;
  return {
    at: value.at,
    folder: scope.folder,
    type,
    source: source ?? '',
    target,
    readOnly,
    relabel,
    mayCreate,
    isShared,
    isData,
    options,
  };
};

export const SERVICE_VOLUMES: Key<ServiceDraft> = field('volumes', (value, scope) => {
  const targets = new Set<string>();
  return readList(value, scope, 'volumes', (item, inner) => {
    const mount = item.kind === 'map' ? readLong(item, inner) : readShortMount(item, inner);
    if (mount && targets.has(mount.target))
      return reject(item, inner, `two volumes are mounted at ${mount.target}; keep one`);
    if (mount) targets.add(mount.target);
    return mount;
  });
});

/** The options that Docker allows for a tmpfs mount. */
const MEMORY_WORD =
  /^(?:defaults|r[ow]|(?:no)?(?:suid|dev|exec|atime|diratime|relatime|strictatime)|a?sync|dirsync|(?:size|mode|uid|gid|nr_inodes|nr_blocks|mpol)=[^=]+)$/;

const readMemory = (value: Value, scope: Scope): MountDraft | undefined => {
  const text = readText(value, scope);
  if (text === undefined) return undefined;
  const [target = '', last = '', ...rest] = text.split(':');
  if (!target.startsWith('/') || rest.length > 0)
    return expected(value, scope, '/PATH, or /PATH:size=64m,noexec');
  const words = last === '' ? [] : last.split(',');
  const unknown = words.find((word) => !MEMORY_WORD.test(word));
  if (unknown !== undefined) return reject(value, scope, `'${unknown}' is not an option of a tmpfs`);
  const options = words.length > 0 ? { Options: words.map((word) => word.split('=')) } : undefined;
  return {
    at: value.at,
    folder: scope.folder,
    type: 'tmpfs',
    source: '',
    target,
    readOnly: false,
    options,
  };
};

export const SERVICE_TMPFS: Key<ServiceDraft> = field('tmpfs', (value, scope) => {
  if (value.kind === 'list') return readList(value, scope, 'paths', readMemory);
  const one = readMemory(value, scope);
  return one && [one];
});
