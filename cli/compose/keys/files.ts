/** Reads `configs` and `secrets` of services and of the file. `resolve/files.ts` reads their content. */
import type { FileDraft, FileUseDraft, ProjectDraft, ServiceDraft } from '../draft.ts';
import type { Value } from '../read/tree.ts';
import {
  asNumber,
  isMap,
  isNull,
  readList,
  readParsed,
  readText,
  reject,
  type Scope,
  withDefinition,
} from '../read/values.ts';
import { note } from '../report.ts';
import { readExternal } from './external.ts';
import { field, honoured, type Key, type Keys, needless, readKeys, refused } from './key.ts';

type Kind = FileUseDraft['kind'];

/** Reads `0440` and `"0440"` alike, as octal digits. */
const readMode = (value: Value, scope: Scope): number | undefined =>
  readParsed(value, scope, 'permissions, such as 0440', (text) => {
    const number = value.kind === 'scalar' && !value.quoted ? Number(asNumber(value, text)) : Number.NaN;
    if (/^[0-7]{3}$/.test(text) && number === Number(text))
      note(
        scope.report,
        'yaml-type',
        value.at,
        scope.key,
        `YAML reads ${text} as 0${number.toString(8)}; write 0${text}`,
      );
    if (number >= 0 && number <= 0o7777) return number;
    return /^0?[0-7]{3,4}$/.test(text) ? Number.parseInt(text, 8) : undefined;
  });

const readOwner = (value: Value, scope: Scope): string | undefined =>
  readParsed(value, scope, 'a numeric user or group id, such as "1000"', (text) =>
    /^\d{1,10}$/.test(text) ? text : undefined,
  );

type LongUse = Partial<Pick<FileUseDraft, 'source' | 'target' | 'uid' | 'gid' | 'mode'>>;

export const FILE_USE_KEYS: Keys<LongUse> = {
  gid: field('gid', readOwner),
  mode: field('mode', readMode),
  source: field('source', readText),
  target: field('target', readText),
  uid: field('uid', readOwner),
};

export const readUse =
  (kind: Kind) =>
  (value: Value, scope: Scope): FileUseDraft | undefined => {
    const draft: LongUse = {};
    if (value.kind === 'map') readKeys(FILE_USE_KEYS, value, draft, scope);
    else {
      const source = readText(value, scope);
      if (source === undefined) return undefined;
      draft.source = source;
    }
    const { source, ...place } = draft;
    if (source) return { at: value.at, kind, source, ...place };
    return reject(value, scope, `expected source, the name of a ${kind}`);
  };

export const serviceFiles = (kind: Kind): Key<ServiceDraft> =>
  honoured((value, draft, scope) => {
    if (isNull(value)) return;
    const uses = readList(value, scope, `${kind}s`, readUse(kind)) ?? [];
    draft.files = [...(draft.files ?? []).filter((use) => use.kind !== kind), ...uses];
  });

const OWN_DRIVER = 'remove it: shoal stores secrets and configs on the hosts itself';

export const FILE_KEYS: Keys<FileDraft> = {
  content: field('content', readText),
  driver: refused(OWN_DRIVER),
  driver_opts: refused(OWN_DRIVER),
  environment: field('environment', readText),
  external: readExternal,
  file: field('file', readText),
  labels: needless('shoal does not use these labels'),
  name: field('name', readText),
  template_driver: refused('remove it, and write the values directly'),
};

const SOURCES = ['file', 'content', 'environment'] as const;

export const topFiles = (kind: Kind): Key<ProjectDraft> =>
  honoured((value, draft, scope) => {
    if (!isMap(value, scope, `a map of ${kind}s`)) return;
    const declared = new Map<string, FileDraft>();
    for (const [name, { keyAt, value: inner }] of value.entries) {
      const file: FileDraft = { at: keyAt, folder: scope.folder, lookup: scope.lookup };
      const at = withDefinition(scope, name);
      readKeys(FILE_KEYS, inner, file, at);
      const sources = SOURCES.filter((key) => file[key] !== undefined);
      if (file.external && sources.length > 0)
        reject(inner, at, `remove ${sources.join(', ')}: an external ${kind} already exists`);
      else if (!file.external && sources.length !== 1 && inner.kind === 'map')
        reject(inner, at, `expected one of file, content, environment, or external: true`);
      else if (isNull(inner)) reject(inner, at, 'expected file, content, environment, or external: true');
      declared.set(name, file);
    }
    draft[`${kind}s`] = declared;
  });
