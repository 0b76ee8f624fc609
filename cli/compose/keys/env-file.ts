/** Reads `env_file` and `label_file` of a service. `resolve/env-files.ts` reads the files that they name. */
import type { EnvFileDraft, ServiceDraft } from '../draft.ts';
import type { Value } from '../read/tree.ts';
import { expected, readFlag, readParsed, readText, reject, type Scope, within } from '../read/values.ts';
import { readPaths } from './include.ts';
import { field, type Key, type Keys, readKeys } from './key.ts';

interface LongEnvFile {
  path?: string;
  required?: boolean;
  format?: 'raw';
}

export const ENV_FILE_KEYS: Keys<LongEnvFile> = {
  format: field('format', (value, scope) =>
    readParsed(value, scope, 'raw (omit format to use the .env syntax)', (text) =>
      text === 'raw' ? text : undefined,
    ),
  ),
  path: field('path', readText),
  required: field('required', readFlag),
};

const fileAt = (path: string, { at }: Value, { folder, lookup }: Scope): EnvFileDraft => ({
  at,
  path,
  folder,
  lookup,
  isRequired: true,
  isRaw: false,
});

const readEnvFile = (value: Value, scope: Scope): EnvFileDraft | undefined => {
  const file: LongEnvFile = {};
  if (value.kind === 'map') readKeys(ENV_FILE_KEYS, value, file, scope);
  else {
    const path = readText(value, scope);
    if (path === undefined) return undefined;
    file.path = path;
  }
  const { path, required = true, format } = file;
  if (path) return { ...fileAt(path, value, scope), isRequired: required, isRaw: format === 'raw' };
  // A path that is no text was reported already.
  if (path === undefined && value.kind === 'map' && value.entries.has('path')) return undefined;
  return reject(value, scope, 'expected the path of a file, such as ./app.env');
};

export const SERVICE_ENV_FILE: Key<ServiceDraft> = field('envFiles', (value, scope) => {
  if (value.kind === 'map') return expected(value, scope, 'a file, or a list such as [{path: app.env}]');
  const items = value.kind === 'list' ? value.items : [value];
  return items.flatMap((item, index) => {
    const inner = value.kind === 'list' ? within(scope, index) : scope;
    return readEnvFile(item, inner) ?? [];
  });
});

export const SERVICE_LABEL_FILE: Key<ServiceDraft> = field('labelFiles', (value, scope) =>
  readPaths(value, scope)?.map((path) => fileAt(path, value, scope)),
);
