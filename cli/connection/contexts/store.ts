/** The meshes that this user's machine remembers, each with the hosts by which it is reached. */
import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { badRequest, type CommandError } from '../../base/failure.ts';

type Env = Readonly<Record<string, string | undefined>>;

export interface SavedContext {
  name: string;
  /** id of the mesh */
  mesh: string;
  /** `ssh://...`, the host that answered last comes first */
  hosts: string[];
  /**
   * likely logins of the mesh's other operator hosts, by name; they are only suggested to the user, and never
   * tried
   */
  operators?: Record<string, string>;
  /** the result of `membersStamp` when `operators` was last fetched */
  stamp?: string;
}

export interface Contexts {
  /** name of the context in use */
  current: string | null;
  contexts: SavedContext[];
}

/** Null if the user has no home folder, as in some CI jobs. */
export function contextsFile({ XDG_CONFIG_HOME, HOME }: Env): string | null {
  const folder = XDG_CONFIG_HOME || (HOME && join(HOME, '.config'));
  return folder ? join(folder, 'shoal', 'contexts.json') : null;
}

export function readContexts(env: Env): Contexts {
  const file = contextsFile(env);
  let text: string;
  try {
    text = readFileSync(file ?? '', 'utf8');
  } catch (error) {
    if (['ENOENT', 'ENOTDIR'].includes(Object(error).code)) return { current: null, contexts: [] };
    throw unusable(file, `cannot be read (${Object(error).code})`);
  }
  const read = parsed(text.replace(/^\uFEFF/, ''));
  if (!read) throw unusable(file, 'is damaged');
  return read;
}

const unusable = (file: string | null, why: string): CommandError =>
  badRequest(`${file} ${why}: delete it, and run \`shoal host add\` for one host of each mesh`);

function parsed(text: string): Contexts | null {
  try {
    const { current = null, contexts } = JSON.parse(text);
    const isText = (value: unknown): boolean => typeof value === 'string';
    const isWhole = ({ name, mesh, hosts }: SavedContext): boolean =>
      [name, mesh].every(isText) && hosts.every(isText);
    return contexts.every(isWhole) ? { current, contexts } : null;
  } catch {
    return null;
  }
}

export const currentOf = ({ current, contexts }: Contexts): SavedContext | undefined =>
  contexts.find(({ name }) => name === current);

/** Reads the file, lets `change` edit it, and replaces it in one step. */
export function changeContexts<T>(env: Env, change: (all: Contexts) => T): T {
  const file = contextsFile(env);
  if (file === null) throw badRequest('there is no folder for contexts: set HOME');
  const all = readContexts(env);
  const result = change(all);
  try {
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(`${file}.${process.pid}`, `${JSON.stringify(all, null, 2)}\n`, { mode: 0o600 });
    renameSync(`${file}.${process.pid}`, file);
  } catch (error) {
    throw badRequest(
      `${file} cannot be written (${Object(error).code}): make its folder writable for this user`,
    );
  }
  return result;
}

/**
 * Adds a host to the context of its mesh, and makes that context the current one. A new mesh gets the name
 * `name`, with a number if that is taken. Returns the name of the context.
 */
export const rememberHost = (env: Env, mesh: string, address: string, name = 'default'): string =>
  changeContexts(env, (all) => {
    let context = all.contexts.find((one) => one.mesh === mesh);
    if (!context) {
      let free = name;
      for (let number = 2; all.contexts.some((one) => one.name === free); number++)
        free = `${name}-${number}`;
      context = { name: free, mesh, hosts: [] };
      all.contexts.push(context);
    }
    // A host belongs to one mesh, so its former context forgets it.
    for (const other of all.contexts)
      if (other !== context) other.hosts = other.hosts.filter((one) => one !== address);
    if (!context.hosts.includes(address)) context.hosts.push(address);
    all.current = context.name;
    return context.name;
  });
