/**
 * Lets the project of the current folder decide what a short name such as `db` means. This runs before the
 * action of every command, so a command needs only its row in `RULES`.
 */
import { resolve } from 'node:path';
import type { Command } from 'commander';
import type { ServiceInfo } from '../../../protocol/base/contract/api.ts';
import { badRequest, CommandError } from '../../base/failure.ts';
import type { Io } from '../../base/io.ts';
import type { ProjectNames } from '../../compose/names.ts';
import { mayHaveProject } from '../../compose/read/default-files.ts';
import type { Context } from '../../connection/context.ts';

interface Rule {
  /**
   * for each argument that names services, from the first on: true if the command changes them or runs
   * something in them
   */
  changes: readonly boolean[];
  /**
   * where the agent looks for a stack: before or after the services with that short name. Absent: it takes no
   * stack.
   */
  stacks?: 'first' | 'last';
  /** finds the name at the start of an argument that contains more */
  pattern?: RegExp;
}

const READS: Rule = { changes: [false], stacks: 'last' };
const CHANGES: Rule = { changes: [true], stacks: 'last' };
const CHANGES_SERVICE: Rule = { changes: [true] };

/**
 * The rule of each command, by its name. Subcommands such as `shoal service logs` use the rule of their last
 * word.
 */
const RULES: Readonly<Record<string, Rule>> = {
  ps: READS,
  logs: READS,
  top: READS,
  why: READS,
  events: READS,
  history: READS,
  inspect: READS,
  restart: CHANGES,
  rollback: CHANGES,
  update: CHANGES,
  stop: { changes: [true], stacks: 'first' },
  start: { changes: [true], stacks: 'first' },
  rm: CHANGES_SERVICE,
  exec: CHANGES_SERVICE,
  forward: CHANGES_SERVICE,
  run: CHANGES_SERVICE,
  expose: CHANGES_SERVICE,
  scale: { changes: [true], pattern: /^[^=]+(?==)/ },
  cp: { changes: [false, true], pattern: /^[^:]+(?=:)/ },
  'job ls': { changes: [false] },
  'job run': CHANGES_SERVICE,
};

const ruleOf = (command: Command): Rule | undefined => {
  const { parent } = command;
  const isTop = !parent?.parent || parent.name() === 'service';
  return RULES[isTop ? command.name() : `${parent.name()} ${command.name()}`];
};

/** Returns the project of the current folder. Elsewhere this does not load the parser. */
export async function projectHere({ cwd, env }: Io): Promise<ProjectNames | null> {
  if (!mayHaveProject(cwd, env)) return null;
  const { readNames } = await import('../../compose/names.ts');
  return readNames({ cwd, env });
}

/** Returns the project's service that `db` or `db.2` names. */
const shortNameIn = ({ services }: ProjectNames, name: string): string | undefined =>
  [name, name.replace(/\.[^.]+$/, '')].find((one) => services.includes(one));

/** For a command that only reads, returns none if the agent refuses or is slow, since it may still work. */
async function listServices(context: Context, isChange: boolean): Promise<ServiceInfo[]> {
  try {
    return (await context.call('GET /services', {})).data;
  } catch (error) {
    if (!isChange && error instanceof CommandError && error.code !== 'UNREACHABLE') return [];
    throw error;
  }
}

/** What the agent takes a name for. */
type Meaning = { what: string; name: string; stack: string | null } | 'ambiguous' | null;

/**
 * Follows the order of `findService`, `findServiceOrStack` and `resolveTaskSelector`. Null: nothing, or
 * `db.shop`, which names its stack.
 */
function meaningOf(all: readonly ServiceInfo[], name: string, short: string, { stacks }: Rule): Meaning {
  const alike = all.filter((one) => one.stack !== null && one.name === `${one.stack}_${short}`);
  if (alike.some(({ stack }) => name === `${short}.${stack}`)) return null;
  const exact = all.find((one) => one.name === short);
  const isStack = stacks !== undefined && all.some(({ stack }) => stack === name);
  if (!exact && isStack && (stacks === 'first' || alike.length !== 1))
    return { what: `the stack ${name}`, name, stack: name };
  if (!exact && alike.length > 1) return 'ambiguous';
  const service = exact ?? alike[0];
  return service ? { what: `the service ${service.name}`, name: service.name, stack: service.stack } : null;
}

const adviceFor = (meant: string, short: string): string =>
  meant === short ? 'to change that, run the command in another folder' : `to change that, write ${meant}`;

/**
 * Lets a relative path, as in `shoal volume move ./data`, mean the folder that a deploy from here would
 * mount.
 */
async function settleVolumePaths({ processedArgs }: Command, open: () => Context): Promise<void> {
  const words: string[] = [processedArgs[0] ?? []].flat();
  const isRelative = (word: string): boolean => /^\.\.?(\/|$)/.test(word);
  if (!words.some(isRelative)) return;
  const context = open();
  const { cwd, env } = context.io;
  const { loadFiles } = await import('../../actions/deploy/load-files.ts');
  const { findHostPath } = await import('../../actions/deploy/stored-folder.ts');
  const isRemoteProject = context.remote !== null && (await projectHere(context.io)) !== null;
  const loaded = isRemoteProject ? await loadFiles({ cwd, env, withoutFiles: true }) : null;
  const absolute = (word: string) => (loaded ? findHostPath(context, loaded, word) : resolve(cwd, word));
  const paths = await Promise.all(words.map((word) => (isRelative(word) ? absolute(word) : word)));
  processedArgs[0] = Array.isArray(processedArgs[0]) ? paths : paths[0];
}

/**
 * Prefixes short names in the command's arguments with this folder's stack. If the stack lacks that service,
 * the name must not change a service of another stack.
 */
export async function resolveShortNames(command: Command, open: () => Context): Promise<void> {
  if (command.parent?.name() === 'volume') return settleVolumePaths(command, open);
  const rule = ruleOf(command);
  const { service: ofOption } = command.opts();
  if (!rule || (command.args.length === 0 && ofOption === undefined)) return;
  const context = open();
  const project = await projectHere(context.io);
  if (!project) return;
  let listed: ServiceInfo[] | undefined;
  const settle = async (word: string, isChange: boolean): Promise<string> => {
    const name = (rule.pattern ?? /^[^:]+$/).exec(word)?.[0] ?? '';
    const short = shortNameIn(project, name);
    if (short === undefined) return word;
    listed ??= await listServices(context, isChange);
    const meaning = meaningOf(listed, name, short, rule);
    const own = `${project.stack}_${short}`;
    const isDeployed = listed.some((one) => one.name === own && one.stack === project.stack);
    if (meaning === null || (meaning !== 'ambiguous' && meaning.stack === project.stack)) return word;
    if (isDeployed) return `${project.stack}_${word}`;
    if (meaning === 'ambiguous') return word;
    const surprise = `${short} refers to ${meaning.what}, which is not part of this folder's stack ${project.stack}`;
    if (isChange) throw badRequest(`${surprise}: ${adviceFor(meaning.name, short)}`);
    context.tell(`note: ${surprise}`);
    return word;
  };
  for (const [at, isChange] of rule.changes.entries()) {
    const given: string | string[] | undefined = command.processedArgs[at];
    const words: string[] = [];
    for (const word of [given ?? []].flat()) words.push(await settle(word, isChange));
    command.processedArgs[at] = Array.isArray(given) ? words : words[0];
  }
  // `shoal events --service db`
  if (ofOption !== undefined) command.setOptionValue('service', await settle(ofOption, false));
}
