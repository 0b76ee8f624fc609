// A server on loopback that stands for GitHub's releases: HTTPS with a test CA, and a redirect to each file.
import { once } from 'node:events';
import { createReadStream, existsSync, mkdirSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { basename, dirname, join } from 'node:path';
import { selfSigned } from './self-signed.ts';

export const REPOSITORY = 'test/shoal';

export interface Releases {
  url: string;
  /** holds the files of the one release */
  folder: string;
  caFile: string;
  /** names of the files that were sent */
  sent: string[];
  close(): void;
}

export async function serveReleases(dir: string, version: string): Promise<Releases> {
  const folder = join(dir, 'release');
  mkdirSync(folder, { recursive: true });
  const { cert, key, certFile } = selfSigned(dir, 'IP:127.0.0.1');
  const path = `/${REPOSITORY}/releases`;
  const sent: string[] = [];
  const server = createServer({ cert, key }, ({ url = '' }, response) => {
    const name = basename(url);
    if ([`${path}/latest/download`, `${path}/download/v${version}`].includes(dirname(url)))
      return void response.writeHead(302, { location: `/files/${name}` }).end();
    if (dirname(url) !== '/files' || !existsSync(join(folder, name)))
      return void response.writeHead(404).end();
    sent.push(name);
    createReadStream(join(folder, name)).pipe(response);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const close = () => server.close().closeAllConnections();
  return { url: `https://127.0.0.1:${port}${path}`, folder, caFile: certFile, sent, close };
}
