// A user's own project for the virtual machines: nginx on two hosts, and PostgreSQL with a volume.
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { visit } from '../../hosts/public/visitor.ts';
import type { Host } from '../../hosts/state.ts';
import { postgresFile } from '../data/postgres.ts';
import { PORT as DATABASE_PORT } from '../data/postgres-clients.ts';

export const SHOP_APPS = ['nginx', 'postgres'] as const;
export const SECRET = 'open sesame';
const PORT = 8080;
const ASK_MS = 30_000;
export const MEMORY_BYTES = 500 * 2 ** 20;

/** Answers with the container's id, and shows the secret. */
const SITE = `server {
  listen 80;
  location = /secret { alias /run/secrets/password; }
  location / { return 200 $hostname; }
}`;

/**
 * Writes the project into the folder `shop` of a home. Each health check costs an emulated machine seconds,
 * so they are rare.
 */
export function writeShop(home: string): void {
  const web = {
    image: 'nginx',
    ports: [`${PORT}:80`],
    secrets: ['password'],
    configs: [{ source: 'site', target: '/etc/nginx/conf.d/default.conf' }],
    deploy: { mode: 'global' },
  };
  const healthcheck = {
    test: ['CMD', 'pg_isready', '-h', '127.0.0.1', '-U', 'postgres', '-t', '60'],
    ...{ interval: '20s', timeout: '2m', start_period: '10m' },
  };
  const top = {
    secrets: { password: { file: './password.txt' } },
    configs: { site: { file: './site.conf' } },
  };
  const deploy = {
    placement: { constraints: ['node.hostname==h1'] },
    resources: { limits: { memory: `${MEMORY_BYTES}` } },
  };
  const file = JSON.parse(postgresFile({ service: { healthcheck, deploy } }));
  const files = {
    'compose.yaml': JSON.stringify({ ...file, ...top, services: { ...file.services, web } }),
    'password.txt': SECRET,
    'site.conf': SITE,
  };
  mkdirSync(join(home, 'shop'));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(home, 'shop', name), text);
}

/** Asks a host's published port. Returns the text, or why there is none. */
export const pageAt = ({ address }: Host, path = '/'): Promise<string> =>
  visit(address, `http://${address}:${PORT}${path}`, { signal: AbortSignal.timeout(ASK_MS) }).then(
    ({ text }) => text,
    String,
  );

/** PostgreSQL answers this request for TLS with `N`. */
const SSL_REQUEST = Buffer.from('0000000804d2162f', 'hex');

/** Asks the database by a host's published port. Returns `answers`, or what came instead. */
export async function databaseAt({ address }: Host): Promise<string> {
  const socket = connect(DATABASE_PORT, address);
  socket.write(SSL_REQUEST);
  const said = await once(socket, 'data', { signal: AbortSignal.timeout(ASK_MS) }).then(String, String);
  socket.destroy();
  return said === 'N' ? 'answers' : said;
}
