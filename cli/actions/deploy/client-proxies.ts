/** Gives containers the proxies of the Docker client's `config.json`, as `docker run` and Compose do. */
import { join, resolve } from 'node:path';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { CommandError } from '../../base/failure.ts';
import type { Io } from '../../base/io.ts';
import { readTextFile, TextFileError } from '../../base/text/text-file.ts';
import { compareText } from '../../compose/convert/by-text.ts';
import type { Context } from '../../connection/context.ts';
import { type AnyFinding, notesOf } from '../../follow/findings.ts';

/** Each setting gives its variable in upper and in lower case. */
const VARIABLES = {
  httpProxy: 'HTTP_PROXY',
  httpsProxy: 'HTTPS_PROXY',
  ftpProxy: 'FTP_PROXY',
  allProxy: 'ALL_PROXY',
  noProxy: 'NO_PROXY',
};

const unreadable = (file: string, why: string): CommandError =>
  new CommandError({
    code: 'BAD_SPEC',
    message: `cannot read the proxy settings in ${file}: ${why}; fix the file, or set DOCKER_CONFIG to another folder`,
  });

const isObject = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** Docker reads the keys of its settings in any case. Null counts as absent. */
const setting = (parent: object, key: string): unknown =>
  Object.entries(parent).findLast(([name]) => name.toLowerCase() === key.toLowerCase())?.[1] ?? undefined;

/**
 * Returns the value of `proxies`. A broken file that may have proxies is refused, since the deploy would
 * otherwise remove the proxy variables from all containers.
 */
const readProxies = (file: string, notes: string[]): unknown => {
  let text: string;
  try {
    text = readTextFile(file);
  } catch (error) {
    if (!(error instanceof TextFileError)) throw error;
    if (error.line > 0) throw unreadable(file, `line ${error.line}: ${error.message}`);
    if (!error.isMissing && !error.message.includes('ENOTDIR'))
      notes.push(`containers get no proxy settings from ${file}: ${error.message}`);
    return undefined;
  }
  if (!/proxies/i.test(text)) return undefined;
  let settings: unknown;
  try {
    settings = JSON.parse(text);
  } catch (error) {
    // The parser's message quotes the file, which contains passwords.
    throw unreadable(
      file,
      `it is not valid JSON${/ \(line \d+ column \d+\)$/.exec(String(error))?.[0] ?? ''}`,
    );
  }
  if (!isObject(settings)) throw unreadable(file, 'expected an object');
  return setting(settings, 'proxies');
};

/**
 * Returns the variables of the first entry that exists. `daemons`: the addresses by which Docker's client may
 * know the host.
 */
const variablesOf = (file: string, proxies: unknown, daemons: readonly string[]): [string, string][] => {
  if (proxies === undefined) return [];
  if (!isObject(proxies) || !Object.values(proxies).every((entry) => entry === null || isObject(entry)))
    throw unreadable(file, 'expected "proxies": {"default": {"httpProxy": "http://HOST:PORT"}}');
  const key = [...daemons, 'default'].find((name) => Object.hasOwn(proxies, name));
  const entry = Object(key === undefined ? {} : proxies[key]);
  return Object.entries(VARIABLES).flatMap(([name, variable]): [string, string][] => {
    const value = setting(entry, name) ?? '';
    if (typeof value !== 'string')
      throw unreadable(file, `expected a string for ${name} in the entry ${key}`);
    return value === '' ? [] : [variable, variable.toLowerCase()].map((one) => [one, value]);
  });
};

const daemonsOf = ({ io, socket, remote }: Context): string[] =>
  remote === null ? [`unix://${socket}`, io.env['DOCKER_HOST'] || 'unix:///var/run/docker.sock'] : [remote];

const fileOf = ({ env, cwd }: Io): string | undefined => {
  const folder = env['DOCKER_CONFIG'] || (env['HOME'] && join(env['HOME'], '.docker'));
  return folder ? resolve(cwd, folder, 'config.json') : undefined;
};

const envOf = (spec: ServiceSpec): string[] => spec.TaskTemplate.ContainerSpec.Env ?? [];

/** The service's own variables win, each by its exact name. */
const withVariables = (spec: ServiceSpec, variables: readonly [string, string][]): ServiceSpec => {
  const own = new Set(envOf(spec).map((text) => text.split('=')[0]));
  const added = variables.filter(([name]) => !own.has(name)).map((pair) => pair.join('='));
  if (added.length === 0) return spec;
  const { TaskTemplate } = spec;
  const ContainerSpec = { ...TaskTemplate.ContainerSpec, Env: [...envOf(spec), ...added].sort(compareText) };
  return { ...spec, TaskTemplate: { ...TaskTemplate, ContainerSpec } };
};

/**
 * True if the service's calls to `name` would go to a proxy. Programs differ in which spelling of NO_PROXY
 * they read.
 */
const isProxied = (spec: ServiceSpec, name: string): boolean => {
  if (!envOf(spec).some((text) => /^(https?|all)_proxy=./i.test(text))) return false;
  const lists = envOf(spec).flatMap((text) => /^no_proxy=(.*)/is.exec(text)?.[1] ?? []);
  const spares = (list: string): boolean =>
    list.split(/[\s,]+/).some((entry) => entry === '*' || entry.toLowerCase() === name.toLowerCase());
  return lists.length === 0 || !lists.every(spares);
};

/** Lists the names that services of the stack, or their health checks, would call through the proxy. */
const proxiedNames = (stack: string, services: readonly ServiceSpec[]): string[] => {
  const names = services.flatMap((caller) => {
    const others = services
      .filter((other) => other !== caller)
      .map(({ Name }) => Name.slice(stack.length + 1));
    const check = caller.TaskTemplate.ContainerSpec.Healthcheck?.Test?.join(' ') ?? '';
    const own = ['localhost', '127.0.0.1'].filter((name) => check.includes(name));
    return [...others, ...own].filter((name) => isProxied(caller, name));
  });
  return [...new Set(names)].sort(compareText);
};

/**
 * Returns the services with the variables. The findings show no address of a proxy, since it may contain a
 * password.
 */
export const withClientProxies = (
  context: Context,
  stack: string,
  given: readonly ServiceSpec[],
): { services: ServiceSpec[]; findings: AnyFinding[] } => {
  const file = fileOf(context.io);
  const notes: string[] = [];
  const variables = file ? variablesOf(file, readProxies(file, notes), daemonsOf(context)) : [];
  const services = given.map((spec) => withVariables(spec, variables));
  if (services.every((spec, at) => spec === given[at]))
    return { services, findings: notesOf('proxy', notes) };
  const names = variables.map(([name]) => name).filter((name) => name === name.toUpperCase());
  const proxied = proxiedNames(stack, services);
  if (proxied.length > 0)
    notes.push(
      `HTTP calls to ${proxied.join(', ')} go to the proxy, which cannot reach them: add "${proxied.join(',')}" to noProxy in that file`,
    );
  if (variables.some(([name, value]) => !/^no_/i.test(name) && LOOPBACK.test(value)))
    notes.push('the proxy has a loopback address, which in a container means the container itself');
  const source = `containers get ${names.join(', ')} from the proxy settings in ${file}`;
  return { services, findings: notesOf('proxy', [source, ...notes], notes.length > 0 ? 'note' : 'info') };
};

const LOOPBACK = /(^|\/\/|@)(localhost|127(\.\d+){3}|\[::1\])([:/]|$)/i;
