/**
 * Caddy's admin API. It listens on a socket in a folder that only root can enter, since it shows the keys of
 * certificates (rule E8).
 */
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { askHttp } from '../request.ts';
import { REQUEST_LOG_SAMPLING, timestampFieldName } from './sampling.ts';

/** Where the folder with the admin socket is mounted in Caddy's container. */
export const CADDY_MOUNT = '/shoal';
export const CADDY_INITIAL_CONFIG_FILE = 'start.json';
const SOCKET = 'admin.sock';
export const CONSOLE_SOCKET = 'page.sock';
const ANSWER_MS = 30_000;

const ACCESS = 'http.log.access';
const ERRORS = 'http.log.error';
/** Caddy encodes every request for a log that includes this module, even if it then writes nothing. */
const PROXYING = 'http.handlers.reverse_proxy';
export const REQUEST_LOG_FILE = 'requests.log';

/**
 * Caddy drops these parts of a `Location`, except for the groups. What is left is its origin and the plain
 * words of its path.
 */
const IDS_AND_SECRETS = [
  // the user and the password
  '^((?:[\\w+.-]+:)?//)(?:[^/?#]*@)?([^/?#;]*)',
  // the query, the fragment and parameters
  '[?#;].*',
  // a segment with a digit or a symbol, with a capital letter inside, or with more than 15 characters
  '(?:[^/?#;]*[^/?#;A-Za-z._-]|[^/?#;]+[A-Z]|[^/?#;]{16})[^/?#;]*/?',
].join('|');

const deleting = (...fields: string[]) =>
  Object.fromEntries(fields.map((key) => [key, { filter: 'delete' }]));

/**
 * One short line for each request: no client, no header of the request, and of the path only its first three
 * parts (rule E11).
 */
const requestLog = (id: string): object => ({
  include: [ACCESS],
  sampling: REQUEST_LOG_SAMPLING,
  writer: {
    output: 'file',
    filename: `${CADDY_MOUNT}/${REQUEST_LOG_FILE}`,
    roll_size_mb: 8,
    roll_keep: 1,
    roll_gzip: false,
  },
  encoder: {
    format: 'filter',
    wrap: { format: 'json', time_key: timestampFieldName(id), level_key: '', name_key: '', message_key: '' },
    fields: {
      ...deleting('request', 'resp_headers', 'user_id', 'bytes_read'),
      path: { filter: 'regexp', regexp: '(?s)^(/?[^/]{0,40}(/[^/]{0,40}){0,2}).*', value: '$1' },
      location: { filter: 'regexp', regexp: IDS_AND_SECRETS, value: '$1$2' },
    },
  },
});

/** Caddy prepares each request for all of its logs, before it knows which of them write a line. */
const WITHOUT_REQUEST = { format: 'filter', wrap: { format: 'json' }, fields: deleting('request') };

/** An error names the domain, the method and the plain words of the path, but nothing of the visitor. */
const WITHOUT_VISITOR = {
  ...WITHOUT_REQUEST,
  fields: {
    ...deleting('request>remote_ip', 'request>remote_port', 'request>client_ip', 'request>headers'),
    'request>uri': { filter: 'regexp', regexp: IDS_AND_SECRETS, value: '$1$2' },
  },
};

/** `id` names the configuration, so that a later agent recognises it. */
export const caddyConfigJson = (id: string, apps: object): string =>
  JSON.stringify({
    admin: {
      listen: `unix/${CADDY_MOUNT}/${SOCKET}`,
      origins: ['proxy'],
      config: { '@id': id, persist: false },
    },
    logging: {
      logs: {
        default: { level: 'WARN', exclude: ['admin', ACCESS, ERRORS, PROXYING], encoder: WITHOUT_REQUEST },
        // Caddy gives this level to an error for which it has a page.
        errors: { level: 'DEBUG', include: [ERRORS], encoder: WITHOUT_VISITOR },
        requests: requestLog(id),
      },
    },
    apps,
  });

/** Prepares the folder for a new Caddy, which starts with nothing but its admin API. */
export function prepareCaddyFolder(folder: string): void {
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  writeFileSync(join(folder, CADDY_INITIAL_CONFIG_FILE), caddyConfigJson('first', {}));
}

export const hasCaddyAdminSocket = (folder: string): boolean => existsSync(join(folder, SOCKET));

const ask = (folder: string, path: string, body?: string) => {
  const headers = { host: 'proxy', 'content-type': 'application/json' };
  const method = body === undefined ? 'GET' : 'POST';
  return askHttp({ socketPath: join(folder, SOCKET), method, path, headers }, ANSWER_MS, body);
};

/** The id of the configuration that Caddy has. Null: Caddy does not answer. */
export async function caddyConfigId(folder: string): Promise<string | null> {
  try {
    return String(JSON.parse((await ask(folder, '/config/admin/config')).text)['@id']);
  } catch {
    return null;
  }
}

/** Throws Caddy's message if Caddy refuses the configuration. Caddy then keeps its previous configuration. */
export async function loadCaddyConfig(folder: string, id: string, apps: object): Promise<void> {
  const { status, text } = await ask(folder, '/load', caddyConfigJson(id, apps));
  if (status !== 200) throw new Error(`Caddy rejected its configuration: ${text}`);
}
