/** Containers get the proxies of the Docker client's settings, as with `docker run`. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { withClientProxies } from '../../cli/actions/deploy/client-proxies.ts';
import { createContext, type GlobalOptions } from '../../cli/connection/context.ts';
import { tellFindings } from '../../cli/follow/findings.ts';
import { load } from './compose/load-text.ts';

const folder = mkdtempSync(join(tmpdir(), 'shoal-proxies-'));
afterAll(() => rmSync(folder, { recursive: true }));

const PROXY = 'http://ann:hunter2@proxy:3128';
const settings = (proxies: object): string => JSON.stringify({ proxies });

function apply(text: string | Buffer, services: object = { app: { image: 'x' } }, flags: GlobalOptions = {}) {
  writeFileSync(join(folder, 'config.json'), text);
  let told = '';
  const write = (line: string | Uint8Array): boolean => {
    told += line;
    return true;
  };
  const sink = { write, once: () => undefined };
  const context = createContext(
    { stdout: sink, stderr: sink, cwd: '/', env: { DOCKER_CONFIG: folder } },
    flags,
  );
  const given = withClientProxies(context, 'st', load(JSON.stringify({ services })).services);
  const [first] = given.services;
  tellFindings(context, given.findings, true);
  return { env: first?.TaskTemplate.ContainerSpec.Env, told };
}

it('sets both spellings, keeps the variables of the file, and shows no password', () => {
  const app = { image: 'x', environment: { NO_PROXY: 'own' } };
  const { env, told } = apply(settings({ default: { httpProxy: PROXY, noProxy: 'localhost' } }), { app });
  expect(env).toEqual([`HTTP_PROXY=${PROXY}`, 'NO_PROXY=own', `http_proxy=${PROXY}`, 'no_proxy=localhost']);
  expect(told).toBe(
    `note: containers get HTTP_PROXY, NO_PROXY from the proxy settings in ${folder}/config.json\n`,
  );
});

it("prefers the entry of the agent's address to the default, even an empty one", () => {
  const text = settings({
    default: { httpProxy: PROXY },
    'ssh://root@h1': { allProxy: 'p' },
    'ssh://h2': {},
  });
  expect(apply(text, undefined, { host: 'ssh://root@h1' }).env).toEqual(['ALL_PROXY=p', 'all_proxy=p']);
  expect(apply(text, undefined, { host: 'ssh://h2' })).toEqual({ env: undefined, told: '' });
  const local = settings({ default: { httpProxy: PROXY }, 'unix:///var/run/docker.sock': { ftpProxy: 'f' } });
  expect(apply(local).env).toEqual(['FTP_PROXY=f', 'ftp_proxy=f']);
  expect(apply(local, undefined, { host: 'ssh://h3' }).env).toContain(`HTTP_PROXY=${PROXY}`);
});

it('names the services and health checks whose calls would go to the proxy', () => {
  const healthcheck = { test: 'curl http://localhost/' };
  const services = { web: { image: 'x', healthcheck }, api: { image: 'x' }, db: { image: 'x' } };
  const told = (noProxy: string) =>
    apply(settings({ default: { httpProxy: PROXY, noProxy } }), services).told;
  expect(told('db')).toContain('add "api,localhost,web" to noProxy');
  expect(told('web, api,db,localhost')).not.toContain('go to the proxy');
  expect(told('*')).not.toContain('go to the proxy');
  expect(apply(settings({ default: { httpProxy: 'http://127.0.0.1:3128' } })).told).toContain('loopback');
});

it('reads the file as Windows saves it, and with keys in any case', () => {
  const text = '\uFEFF{"Proxies":\r\n{"default": {"HTTPSProxy": "p", "noProxy": null}}}\r\n';
  expect(apply(text).env).toEqual(['HTTPS_PROXY=p', 'https_proxy=p']);
  expect(() => apply(Buffer.from(text, 'utf16le'))).toThrow('save it as UTF-8');
});

it('refuses broken proxies, and ignores a file that has none', () => {
  expect(() => apply(`{"proxies": {"default": {"httpProxy": "${PROXY}",}}}`)).toThrow(
    /^cannot read the proxy settings in \S+: it is not valid JSON \(line 1 column \d+\); fix the file/,
  );
  expect(() => apply(settings({ httpProxy: PROXY }))).toThrow('expected "proxies": {"default"');
  expect(() => apply(settings({ default: { noProxy: ['a'] } }))).toThrow('expected a string for noProxy');
  for (const text of ['', '{}', '{"auths": {']) expect(apply(text)).toEqual({ env: undefined, told: '' });
});
