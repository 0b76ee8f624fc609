/**
 * Reads the files that services name by `env_file` and `label_file`. Values in the compose file itself win
 * over these files.
 */

import { relative } from 'node:path';
import { ENV_FILE_MARK } from '../../../protocol/base/contract/partial-deploy.ts';
import { templateFault } from '../../../protocol/base/formats/templates.ts';
import { readTextFile, TextFileError } from '../../base/text/text-file.ts';
import type { EnvFileDraft, ProjectDraft } from '../draft.ts';
import { type OnUnset, parseDotenv, parseRaw } from '../read/dotenv.ts';
import { isPipe } from '../read/files.ts';
import type { Lookup } from '../read/interpolate.ts';
import { countSize, MAX_FILE_BYTES } from '../read/limits.ts';
import type { Position } from '../read/position.ts';
import { untrackedCopyOf } from '../read/untracked.ts';
import { noteUse } from '../read/variable-uses.ts';
import { ComposeError, createReport, note, problem, type Report } from '../report.ts';
import { absolutePath, type PathContext } from './folders.ts';

type Caller = PathContext & { env?: NodeJS.ProcessEnv };

/** Reads the text of a file. Undefined if there is none, with a problem unless the file may be missing. */
const readSource = (
  from: string,
  name: string,
  { at, path, isRequired }: EnvFileDraft,
  key: string,
  report: Report,
): string | undefined => {
  try {
    if (report.refusesPipes && isPipe(from)) throw new TextFileError('a pipe, not a file');
    return readTextFile(from, MAX_FILE_BYTES);
  } catch (error) {
    if (!(error instanceof TextFileError)) throw error;
    const { line, column, message, isMissing } = error;
    if (line > 0) problem(report, { file: name, line, column }, '', message);
    else if (!isMissing) problem(report, at, key, `${name}: ${message}`);
    else if (isRequired)
      problem(report, at, key, `${name}: ${message}; create the file${orOptional(key, path)}`);
    return undefined;
  }
};

const orOptional = (key: string, path: string): string =>
  key.endsWith('env_file') ? `, or list it as - {path: ${path}, required: false}` : '';

/** A checkout may lack an optional file like a variable, so it counts as one. */
function noteOptionalFile(report: Report, key: string, path: string, content: string | undefined): void {
  const name = `${ENV_FILE_MARK}${path}`;
  noteUse(report, key, {
    set: content?.trim() ? [name] : [],
    unset: content === undefined ? [name] : [],
    around: [],
  });
}

const readPairs = (
  file: EnvFileDraft,
  key: string,
  lookup: Lookup,
  { cwd, home, report, env = {} }: Caller,
  onUnset?: OnUnset,
): Map<string, string> => {
  const path = absolutePath(file.folder, file.path, home);
  if (path === undefined) {
    problem(report, file.at, key, `write ${file.path} as an absolute path`);
    return new Map();
  }
  const name = relative(cwd, path) || '.';
  const content = readSource(path, name, file, key, report);
  if (!file.isRequired) noteOptionalFile(report, key, file.path, content);
  const text = content ?? '';
  countSize(report.size, file.at, 0, text.length);
  const values = (file.isRaw ? parseRaw : parseDotenv)(name, text, lookup, report, { key, onUnset });
  for (const [variable, value] of values) {
    const fault = templateFault(value);
    if (fault !== undefined) problem(report, file.at, key, `${variable} in ${name}: ${fault}`);
  }
  // An optional file gives its variables up by being empty.
  if (!key.endsWith('env_file') || !(file.isRequired || text.trim())) return values;
  // A line that a colleague's copy lacks is nobody's edit, so the agent must know whose copy this is.
  const copy = report.copies.getOrInsertComputed(path, () => untrackedCopyOf(path, file.folder, env));
  const untrackedFile = copy && { path: file.path, copy, names: [...values.keys()] };
  if (untrackedFile) noteUse(report, key, { set: [], unset: [], around: [], untrackedFile });
  return values;
};

/** Later files win over earlier ones. A value may use the variables of `own`. */
const readAll = (
  files: readonly EnvFileDraft[] = [],
  key: string,
  own: ReadonlyMap<string, string | null>,
  caller: Caller,
  onUnset?: OnUnset,
): [string, string][] =>
  [...new Map(files.map((file) => [`${file.folder}\n${file.path}`, file])).values()].flatMap((file) => [
    ...readPairs(file, key, (name) => file.lookup(name) ?? own.get(name) ?? undefined, caller, onUnset),
  ]);

/**
 * Reads the files of `run --env-from-file`, and returns `NAME=value` for each variable. Throws ComposeError.
 */
export function readGivenEnvFiles(paths: readonly string[], lookup: Lookup, cwd: string): string[] {
  const at = { file: '--env-from-file', line: 0, column: 0 };
  const report = createReport();
  const files = paths.map((path) => ({ at, folder: cwd, lookup, path, isRequired: true, isRaw: false }));
  const variables = new Map(readAll(files, '', new Map(), { cwd, home: lookup('HOME'), report }));
  if (report.problems.length > 0) throw new ComposeError(report);
  return [...variables].map(([name, value]) => `${name}=${value}`);
}

/**
 * A line without `=` may be a part of a private key, so the note quotes it only if it looks like a variable's
 * name.
 */
function unsetText(name: string, { line }: Position): string {
  const which = /^[A-Z][A-Z\d_]{0,39}$/.test(name) ? name : `in line ${line}`;
  return `the variable ${which} is not set, so it is left out: set it, or remove the line`;
}

export const readEnvFiles = ({ services }: ProjectDraft, caller: Caller): void => {
  for (const [service, draft] of services) {
    const { envFiles, environment = new Map(), labelFiles, labels = new Map() } = draft;
    const key = `services.${service}.env_file`;
    const unset = new Map<string, Position>();
    const variables = readAll(envFiles, key, environment, caller, (name, at) => unset.set(name, at));
    if (variables.length > 0) draft.environment = new Map([...variables, ...environment]);
    for (const [name, at] of unset)
      if (!draft.environment?.has(name)) note(caller.report, 'unset-variable', at, key, unsetText(name, at));
    const more = readAll(labelFiles, `services.${service}.label_file`, environment, caller);
    if (more.length > 0) draft.labels = new Map([...more, ...labels]);
  }
};
