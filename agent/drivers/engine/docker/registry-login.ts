/**
 * Reads the logins that `docker login` has stored for the agent's user. Docker's engine stores none: the
 * client sends the login with each pull. Logins change and expire, so they are read for each pull.
 */

import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { imageRegistry } from '../../../../protocol/base/formats/image-name.ts';
import { shoalCommand } from '../../../../protocol/base/text/shell-word.ts';
import { errorText, oneLineOf } from '../../../base/system/error-text.ts';
import { getField, stringField } from './connection.ts';

/** Login in the form that the engine expects. */
export interface DockerAuthConfig {
  serveraddress: string;
  username?: string;
  password?: string;
  identitytoken?: string;
  registrytoken?: string;
}

export interface RegistryLoginLookup {
  login: DockerAuthConfig | null;
  /** source of the login, or why there is none; shown if the registry denies access */
  note: string;
}

/**
 * Words that registries use if a login is missing or not sufficient. The containerd image store drops the
 * registry's code, so ECR's refusal says only that the token has expired. An expired certificate is no
 * refusal.
 */
const DENIED =
  /denied|unauthorized|forbidden|authentication required|authorization failed|no basic auth|incorrect username or password|token (has |is )?expired/i;

export const isRegistryDenial = (err: unknown): boolean => DENIED.test(errorText(err));

/** The name of Docker's default registry in the file of logins. */
const HUB = 'https://index.docker.io/v1/';
/** the default registry's name for `shoal login` */
const HUB_NAME = 'docker.io';
const HELPER_MS = 10_000;

/** Finds the login that `shoal login` has stored for all hosts, by the name of the registry. */
export type FindMeshRegistryLogin = (registry: string) => string | null;

/**
 * Finds the login for an image. This host's `docker login` takes precedence over the mesh's `shoal login`.
 */
export async function findRegistryLogin(
  image: string,
  stored: FindMeshRegistryLogin = () => null,
): Promise<RegistryLoginLookup> {
  const own = await ownLogin(image);
  if (own.login) return own;
  const registry = registryOf(image);
  const name = registryLoginKey(image);
  const text = stored(name);
  if (text === null) return { ...own, note: `${own.note}, and none from \`${shoalCommand('login', name)}\`` };
  const login = { ...(JSON.parse(text) as Omit<DockerAuthConfig, 'serveraddress'>), serveraddress: registry };
  return { login, note: `with the login from \`${shoalCommand('login', name)}\`, which may have expired` };
}

/**
 * Tries a refused request once more without the login: with an expired login, registries refuse even public
 * images.
 */
export async function retryWithoutLogin<T>(
  search: RegistryLoginLookup,
  ask: (search: RegistryLoginLookup) => Promise<T>,
): Promise<T> {
  try {
    return await ask(search);
  } catch (refusal) {
    if (!search.login || !isRegistryDenial(refusal)) throw refusal;
    return ask({ ...search, login: null }).catch(() => Promise.reject(refusal));
  }
}

async function ownLogin(image: string): Promise<RegistryLoginLookup> {
  const registry = registryOf(image);
  const file = join(process.env.DOCKER_CONFIG || join(homedir(), '.docker'), 'config.json');
  let place = file;
  try {
    const config: unknown = JSON.parse(await readFile(file, 'utf8'));
    const helper =
      stringField(getField(config, 'credHelpers'), registry) ?? stringField(config, 'credsStore');
    if (helper) place = `docker-credential-${helper} (named in ${file})`;
    const login = helper ? await askHelper(helper, registry) : inFile(getField(config, 'auths'), registry);
    if (login) return { login, note: `with the login for ${registry} from ${place}` };
    return { login: null, note: `no login for ${registry} in ${place}` };
  } catch (err) {
    // Hide the parser's message: it quotes the file, which contains passwords.
    const why = err instanceof SyntaxError ? 'it is not valid JSON' : oneLineOf(err);
    return { login: null, note: `no login for ${registry} from ${place}: ${why}` };
  }
}

export function registryOf(image: string): string {
  const registry = imageRegistry(image);
  return registry === null || registry === 'docker.io' || registry === 'index.docker.io' ? HUB : registry;
}

/** Returns the name under which `shoal login` stores the login for an image. */
export const registryLoginKey = (image: string): string =>
  registryOf(image) === HUB ? HUB_NAME : registryOf(image);

/** Returns the registry's host. Older files have its URL instead. */
const hostOf = (address: string): string | undefined => address.replace(/^https?:\/\//, '').split('/')[0];

function inFile(auths: unknown, registry: string): DockerAuthConfig | null {
  const names = Object.keys(auths ?? {});
  const name = names.find((one) => one === registry) ?? names.find((one) => hostOf(one) === hostOf(registry));
  const entry = name === undefined ? undefined : getField(auths, name);
  const pair = Buffer.from(stringField(entry, 'auth') ?? '', 'base64').toString();
  const colon = pair.indexOf(':');
  const username = colon > 0 ? pair.slice(0, colon) : stringField(entry, 'username');
  const password = colon > 0 ? pair.slice(colon + 1) : stringField(entry, 'password');
  const identitytoken = stringField(entry, 'identitytoken');
  const registrytoken = stringField(entry, 'registrytoken');
  if (!(username && password) && !identitytoken && !registrytoken) return null;
  return { serveraddress: registry, username, password, identitytoken, registrytoken };
}

/**
 * Asks a credential helper of Docker: it reads the registry from its input and writes the login to its
 * output.
 */
async function askHelper(helper: string, registry: string): Promise<DockerAuthConfig | null> {
  const { promise, resolve, reject } = Promise.withResolvers<string>();
  // Helpers have their own files in the home folder, and services may start without HOME.
  const options = { timeout: HELPER_MS, env: { HOME: homedir(), ...process.env } };
  const child = execFile(`docker-credential-${helper}`, ['get'], options, (err, stdout) => {
    if (!err) resolve(stdout);
    else reject(stdout.trim() ? new Error(stdout) : err);
  });
  // A helper that ends without reading its input has printed the reason.
  child.stdin?.on('error', () => undefined).end(registry);
  const found: unknown = JSON.parse(await promise);
  const [username, secret] = [stringField(found, 'Username'), stringField(found, 'Secret')];
  if (!secret) return null;
  if (username === '<token>') return { serveraddress: registry, identitytoken: secret };
  return { serveraddress: registry, username, password: secret };
}
