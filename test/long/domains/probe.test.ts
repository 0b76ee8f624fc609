// Law: for generated applications, the probe gets the status that `curl -L` gets through a real Caddy
// (rule E24).
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import type { RequestListener } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { probeHttp } from '../../../agent/features/domains/probe.ts';
import { PROXY_OPTIONS_LABEL } from '../../../protocol/base/formats/labels.ts';
import type { TlsCertificate } from '../../../protocol/network/domains/documents.ts';
import type { ProxyRoute } from '../../../protocol/network/domains/proxy.ts';
import { domainFrontPages } from '../../../protocol/views/queries/front-pages.ts';
import { CADDY } from '../../hosts/public/images.ts';
import { ready } from '../../hosts/public/world.ts';
import { selfSigned } from '../../self-signed.ts';
import { startProxy, startTask } from './loopback.ts';

const PATHS = ['/', '/a', '/b?x=1'];
const TOO_MANY_REDIRECTS = 47;

const REPLY = fc.record({
  status: fc.constantFrom(200, 300, 400, 401, 404, 500, 301, 302, 302, 302, 303, 307, 307, 308),
  to: fc.constantFrom(...PATHS),
  form: fc.constantFrom('relative', 'path', 'forwarded', 'http'),
  cookie: fc.constantFrom('t=1', 's=1', 's=1', 's=; Max-Age=0', 's=; Expires=Thu, 01 Jan 1970 00:00:01 GMT'),
});
const TEST = fc.constantFrom(
  ['cookie', 's='],
  ['cookie', 's='],
  ['x-forwarded-proto', 'https'],
  ['x-forwarded-for', '.'],
  ['x-real-ip', '.'],
  ['host', 'app.test'],
  ['accept', '*'],
);
/** Each path gives one of two replies, depending on a header. */
const APP = fc.array(fc.record({ test: TEST, met: REPLY, unmet: REPLY }), { minLength: 3, maxLength: 3 });
const APPS = await fc.sample(fc.noBias(APP), { numRuns: 40, seed: 1 });

const listenerOf =
  (app: (typeof APPS)[number], mount: string): RequestListener =>
  ({ url, headers }, response) => {
    const page = app[PATHS.findIndex((path) => `${mount}${path}` === url)];
    if (!page) return void response.writeHead(410).end();
    const { status, to, form, cookie } = headers[page.test[0]]?.includes(page.test[1])
      ? page.met
      : page.unmet;
    const path = `${headers['x-forwarded-prefix'] ?? mount}${to}`;
    const forwarded = `${headers['x-forwarded-proto']}://${headers['x-forwarded-host']}${path}`;
    const location = { relative: `.${to}`, path, forwarded, http: `http://${headers.host}${path}` }[form];
    response.writeHead(status, status === 300 ? {} : { location, 'set-cookie': `${cookie}; Path=/` }).end();
  };

function curl(url: string, port: number, tlsPort: number): Promise<number | 'loop'> {
  const ways = [
    '--noproxy',
    '*',
    '--connect-to',
    `:80:127.0.0.1:${port}`,
    '--connect-to',
    `:443:127.0.0.1:${tlsPort}`,
  ];
  const flags = ['-skL', '--max-redirs', '30', '-b', '', '-o', '/dev/null', '-w', '%{http_code}'];
  return new Promise((resolve) => {
    execFile('curl', [...flags, ...ways, url], (error, out) =>
      resolve(error?.code === TOO_MANY_REDIRECTS ? 'loop' : Number(out)),
    );
  });
}

describe.skipIf(!ready.ok)('the probe is a visitor', () => {
  it.each([
    [true, '', false],
    [false, '/shop', false],
    [false, '/shop', true],
  ])('with plain HTTP %s, at the path "%s", stripped %s', async (isPlain, path, isStripped) => {
    let listener: RequestListener;
    const task = await startTask((request, response) => listener(request, response));
    const folder = mkdtempSync(join(tmpdir(), 'probe-'));
    const { cert, key } = selfSigned(folder, 'DNS:app.test');
    rmSync(folder, { recursive: true });
    const name = 'app.test';
    const certificate = isPlain ? null : ({ chain: cert, key } as TlsCertificate);
    const routes: ProxyRoute[] = [{ path, to: task.to, options: isStripped ? ['strip-path'] : [] }];
    const { port, tlsPort } = await startProxy(CADDY, '2.8', [], {
      sites: [{ name, isPlain, isOrdered: false, certificate, routes }],
    });
    const Labels = {
      'shoal.host': `${isPlain ? 'http://' : ''}${name}${path}`,
      [PROXY_OPTIONS_LABEL]: isStripped ? 'strip-path' : '',
    };
    const page = domainFrontPages({
      Name: 'web',
      Labels,
      TaskTemplate: { ContainerSpec: { Image: 'web' } },
    })[0]!;
    const seen = new Set();
    for (const app of APPS) {
      listener = listenerOf(app, isStripped ? '' : path);
      const { status, flaw } = await probeHttp(
        `127.0.0.1:${task.port}`,
        { ...page, routes: [{ name, path }] },
        30_000,
      );
      expect(flaw ?? status, JSON.stringify(app)).toBe(await curl(page.url, port, tlsPort));
      seen.add(flaw ?? status);
    }
    expect([...seen]).toEqual(expect.arrayContaining(['loop', 200, 500]));
  });
});
