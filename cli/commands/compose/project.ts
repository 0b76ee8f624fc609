/** The project that the flags of `shoal compose` choose. Its names never reach another stack. */

import type { ServiceInfo } from '../../../protocol/base/contract/api.ts';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import { stackNameFault } from '../../../protocol/base/formats/stack-name.ts';
import { didYouMean } from '../../../protocol/base/text/nearest.ts';
import { shoalCommand } from '../../../protocol/base/text/shell-word.ts';
import { defaultsOf } from '../../actions/defaults.ts';
import { loadFiles, withComposeErrors } from '../../actions/deploy/load-files.ts';
import { shortNameOf } from '../../actions/services/stacks.ts';
import { CommandError, UsageError } from '../../base/failure.ts';
import type { Io } from '../../base/io.ts';
import type { Loaded } from '../../compose/load.ts';
import { type LoadOptions, type Outline, readNames, readOutline } from '../../compose/names.ts';
import { NoComposeFile } from '../../compose/read/default-files.ts';
import { isActive } from '../../compose/resolve/profiles.ts';
import type { Selection } from '../../compose/resolve/selection.ts';
import type { Context } from '../../connection/context.ts';

interface ProjectFlags {
  file?: string[];
  projectName?: string;
  profile?: string[];
  envFile?: string[];
  projectDirectory?: string;
}

/** Services are `named` as the compose file names them: `web`. An unknown name throws CommandError. */
export interface Project {
  stack: string;
  /**
   * True if only a name has chosen the project, as with `-p shop` without `-f`. `deployed` then ignores the
   * files.
   */
  isByName: boolean;
  /** Reads the names in the files, which needs no secret files. Throws if there is no file. */
  outline(): Outline;
  /** Returns the services of the files that have no profile, or an active one. */
  active(): string[];
  /** Loads all active services, unless `selection` narrows them. */
  load(selection?: Selection): Promise<Loaded>;
  /**
   * Returns those of the named services that the stack has. No names mean the active services, or all if
   * `isByName`.
   */
  deployed(named?: readonly string[]): Promise<ServiceInfo[]>;
  /** Gives each `-e NAME` its value from the caller's environment or the env files, if it has one. */
  withValues(entries?: string[]): string[];
  /**
   * Prints the first line, `project shop through h1: DETAIL`. Call it before anything else is printed or
   * changed.
   */
  announce(detail?: string): Promise<void>;
  /**
   * Writes a command for a message, with the flags that chose this project: `shoal compose -p shop WORDS`.
   */
  command(words: string): string;
}

/** Reads a switch such as `COMPOSE_REMOVE_ORPHANS`. */
export const isSwitchedOn = (value = ''): boolean => /^(1|t|true|y)$/i.test(value);

const skipsEnvFile = (env: Io['env']): boolean =>
  isSwitchedOn(env['COMPOSE_DISABLE_ENV_FILE']) && !env['COMPOSE_ENV_FILES'];

const optionsOf = ({ cwd, env }: Io, flags: ProjectFlags): LoadOptions => ({
  files: flags.file,
  envFiles: flags.envFile ?? (skipsEnvFile(env) ? [] : undefined),
  profiles: flags.profile,
  stack: flags.projectName || undefined,
  projectDirectory: flags.projectDirectory,
  mountsFolders: defaultsOf('compose', 'deploy').mountsFolders,
  texts: new Map(),
  cwd,
  env,
});

/** For completion: never throws, and reads no pipe. */
export const servicesInFiles = (io: Io, flags: ProjectFlags): string[] =>
  readNames(optionsOf(io, flags))?.services ?? [];

/** Writes `shoal compose FLAGS WORDS` for a message. */
export function composeCommand(given: ProjectFlags, words: string): string {
  const { file, projectName, profile, envFile, projectDirectory } = given;
  const flags = {
    '-f': file,
    '-p': projectName,
    '--profile': profile,
    '--env-file': envFile,
    '--project-directory': projectDirectory,
  };
  const flagWords = Object.entries(flags).flatMap(([flag, values = []]) =>
    [values].flat().flatMap((value) => [flag, value]),
  );
  return shoalCommand('compose', ...flagWords, ...words.split(' '));
}

/**
 * As in Compose, `-p` without `-f` needs no file, and `COMPOSE_PROJECT_NAME` stands in for a file that cannot
 * be read.
 */
function chooseStack({ stack, files, env }: LoadOptions, outline: () => Outline) {
  if (stack !== undefined && files === undefined) return { stack, isByName: true };
  try {
    return { stack: outline().stack, isByName: false };
  } catch (error) {
    const name = env['COMPOSE_PROJECT_NAME'];
    // Report a mistake in the file. Falling back to the whole stack could affect more services than the user
    // means.
    const isMissing = error instanceof CommandError && error.code === 'NOT_FOUND';
    if (name && isMissing) return { stack: name, isByName: true };
    throw error;
  }
}

function checkNames(stack: string, named: readonly string[], known: string[]): void {
  const unknown = named.find((name) => !known.includes(name));
  if (unknown === undefined) return;
  const advice = didYouMean(unknown, known) || (known.length > 0 ? `; it has ${known.join(', ')}` : '');
  const message = `no such service in the project ${stack}: ${unknown}${advice}`;
  throw new CommandError({ code: 'NOT_FOUND', message });
}

const activeIn = ({ services, profiles }: Outline): string[] =>
  [...services].flatMap(([name, own]) => (isActive(own, profiles) ? name : []));

/** As in Compose, a missing file is a failure, not a wrong command line. */
function outlineOf(options: LoadOptions): Outline {
  try {
    return withComposeErrors(() => readOutline(options));
  } catch (error) {
    if (error instanceof NoComposeFile) throw new CommandError({ code: 'NOT_FOUND', message: error.message });
    throw error;
  }
}

export function openProject(context: Context, flags: ProjectFlags): Project {
  const options = optionsOf(context.io, flags);
  let read: Outline | undefined;
  const outline = (): Outline => {
    read ??= outlineOf(options);
    return read;
  };
  const { stack, isByName } = chooseStack(options, outline);
  const fault = stackNameFault(stack);
  if (fault !== undefined) throw new UsageError(fault);

  return {
    stack,
    isByName,
    outline,
    active: () => activeIn(outline()),
    async load(selection) {
      checkNames(stack, selection?.only ?? [], [...outline().services.keys()]);
      return loadFiles({ ...options, stack, ...selection });
    },
    async deployed(named = []) {
      const { data } = await context.call('GET /services', {});
      const own = data.filter((service) => service.stack === stack);
      const known = isByName ? own.map(shortNameOf) : [...outline().services.keys()];
      checkNames(stack, named, known);
      const meant = named.length > 0 ? named : isByName ? known : activeIn(outline());
      return own.filter((service) => meant.includes(shortNameOf(service)));
    },
    withValues: (entries = []) =>
      entries.map((entry) => {
        // `exec` also works without the files.
        const value = entry.includes('=') ? undefined : tryOr(undefined, () => outline().lookup(entry));
        return value === undefined ? entry : `${entry}=${value}`;
      }),
    command: (words) => composeCommand(flags, words),
    async announce(detail) {
      const { data } = await context.call('GET /ping', {});
      context.tell(`project ${stack} through ${data.host}${detail ? `: ${detail}` : ''}`);
    },
  };
}
