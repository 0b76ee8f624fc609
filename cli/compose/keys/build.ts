/**
 * Reads `build` of a service. Keys without paths become flags of `docker build`, and `resolve/builds.ts`
 * resolves the others.
 */

import type { BuildDraft, PathDraft, ServiceDraft } from '../draft.ts';
import type { Value } from '../read/tree.ts';
import {
  readBytes,
  readFlag,
  readList,
  readPairs,
  readParsed,
  readText,
  reject,
  type Scope,
} from '../read/values.ts';
import { lookUpAndNote } from '../read/variable-uses.ts';
import { readExtraHosts } from './extra-hosts.ts';
import { readUse } from './files.ts';
import { field, honoured, type Key, type Keys, needless, readKeys, refused } from './key.ts';

/** Makes a key that is read as flags of `docker build`. A later file replaces the flags of the same key. */
const flags = (read: (value: Value, scope: Scope) => string[] | undefined): Key<BuildDraft> =>
  honoured((value, draft, scope) => {
    const name = scope.key.split('.').at(-1) ?? '';
    draft.flags = new Map([...draft.flags, [name, read(value, scope) ?? []]]);
  });

const one = (flag: string): Key<BuildDraft> =>
  flags((value, scope) => {
    const text = readText(value, scope);
    return text === undefined ? [] : [flag, text];
  });

const each = (flag: string, what: string): Key<BuildDraft> =>
  flags((value, scope) => readList(value, scope, what, readText)?.flatMap((text) => [flag, text]));

const isSet = (flag: string): Key<BuildDraft> =>
  flags((value, scope) => (readFlag(value, scope) ? [flag] : []));

/** A later file replaces only the pairs of the same names. */
const pairs = (flag: string): Key<BuildDraft> =>
  honoured((value, draft, scope) => {
    for (const [name, text] of readPairs(value, scope) ?? []) {
      // A name without a value takes its value from the caller's environment.
      const given = text ?? lookUpAndNote(name, scope.lookup, scope.report, `${scope.key}.${name}`);
      draft.flags.set(`${flag} ${name}`, given === undefined ? [] : [flag, `${name}=${given}`]);
    }
  });

function readPaths(value: Value, scope: Scope): Map<string, PathDraft> {
  const named = [...(readPairs(value, scope) ?? [])];
  return new Map(
    named.map(([name, text]) => [name, { text: text ?? '', at: value.at, folder: scope.folder }]),
  );
}

const readPlatforms = (value: Value, scope: Scope): string[] | undefined => {
  const [first, ...others] = readList(value, scope, 'platforms', readText) ?? [];
  if (others.length > 0)
    return reject(value, scope, 'expected only one platform, the one that your hosts run on');
  return first === undefined ? [] : ['--platform', first];
};

export const BUILD_KEYS: Keys<BuildDraft> = {
  additional_contexts: field('contexts', readPaths),
  args: pairs('--build-arg'),
  cache_from: each('--cache-from', 'images'),
  cache_to: needless('Docker keeps its own cache'),
  context: field('context', readText),
  dockerfile: field('dockerfile', readText),
  dockerfile_inline: field('inline', readText),
  entitlements: refused('remove it'),
  extra_hosts: flags((value, scope) =>
    readExtraHosts(value, scope)?.flatMap((line) => {
      const [address, name] = line.split(' ');
      return ['--add-host', `${name}:${address}`];
    }),
  ),
  isolation: refused('remove it: it only applies to Windows'),
  labels: pairs('--label'),
  network: one('--network'),
  no_cache: isSet('--no-cache'),
  no_cache_filter: refused('use no_cache: true'),
  platforms: flags(readPlatforms),
  privileged: refused('remove it'),
  provenance: needless('it only applies to images in registries'),
  pull: isSet('--pull'),
  sbom: needless('it only applies to images in registries'),
  secrets: field('secrets', (value, scope) => readList(value, scope, 'secrets', readUse('secret'))),
  shm_size: flags((value, scope) => {
    const bytes = readBytes(value, scope);
    return bytes === undefined ? [] : ['--shm-size', String(bytes)];
  }),
  ssh: field('ssh', readPaths),
  tags: each('--tag', 'image names'),
  target: one('--target'),
  ulimits: flags((value, scope) =>
    value.kind !== 'map'
      ? reject(value, scope, 'expected a map, such as nofile: 65536')
      : [...value.entries].flatMap(([name, entry]) => {
          const text = readParsed(entry.value, scope, 'a whole number', (read) =>
            /^-?\d+$/.test(read) ? read : undefined,
          );
          return text === undefined ? [] : ['--ulimit', `${name}=${text}`];
        }),
  ),
};

export const SERVICE_BUILD: Key<ServiceDraft> = honoured((value, draft, scope) => {
  const build: BuildDraft = { at: value.at, folder: scope.folder, flags: new Map() };
  const context = value.kind === 'scalar' ? readText(value, scope) : undefined;
  if (context !== undefined) build.context = context;
  else if (value.kind !== 'scalar') readKeys(BUILD_KEYS, value, build, scope);
  if (build.inline !== undefined && build.dockerfile !== undefined)
    reject(value, scope, 'dockerfile and dockerfile_inline are mutually exclusive; keep one');
  draft.build = build;
});
