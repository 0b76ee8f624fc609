// A web server with a certificate, its key as a secret and its pages in a folder: hosts die, and the
// certificate is renewed.
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { get } from 'node:https';
import { dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import { setTimeout as pause } from 'node:timers/promises';
import type { TLSSocket } from 'node:tls';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { shoal } from '../../cli/run.ts';
import { type Bed, type Host, ok, until } from '../../hosts/bed.ts';
import { ANSWER_MS, endpointsAt } from '../../hosts/names.ts';
import { run } from '../../hosts/run.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';

const ready = available();
const REPLICAS = 2;

/** Made for this test alone, with a certificate by the name `first` and a later one by the name `second`. */
const KEY = `-----BEGIN PRIVATE KEY-----
MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQgx49KrVlzSJhFkJt+
J3NeicHIVhxBr8rvQ+nATkpzE1uhRANCAATkw3U5WpJo1bJTijv2qRKzfljU+qMX
L/MYgcW0ytv58Q/D8NAtDtyJq37wKDuCiQOwO1ZEM4CVqkEClySedbOc
-----END PRIVATE KEY-----
`;
const CERTIFICATES = {
  first: `-----BEGIN CERTIFICATE-----
MIIBdjCCAR2gAwIBAgIURjqeqZhmEZ4UuLp5zcEsXMyZ0hswCgYIKoZIzj0EAwIw
EDEOMAwGA1UEAwwFZmlyc3QwIBcNMjYxMjIyMDM1MjM4WhgPMjEyNjExMjgwMzUy
MzhaMBAxDjAMBgNVBAMMBWZpcnN0MFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAE
5MN1OVqSaNWyU4o79qkSs35Y1PqjFy/zGIHFtMrb+fEPw/DQLQ7ciat+8Cg7gokD
sDtWRDOAlapBApcknnWznKNTMFEwHQYDVR0OBBYEFGiIgGjbGpWPKFXEW530g502
O7mxMB8GA1UdIwQYMBaAFGiIgGjbGpWPKFXEW530g502O7mxMA8GA1UdEwEB/wQF
MAMBAf8wCgYIKoZIzj0EAwIDRwAwRAIgbSnAUHhQASnVrQOq4p5wBSNbdAtVlvlb
weIEAJsPMv4CIHkX1D0C89PTv2NfK8IarK/0MCbaJydM51qkT47vRr9h
-----END CERTIFICATE-----
`,
  second: `-----BEGIN CERTIFICATE-----
MIIBeTCCAR+gAwIBAgIUftakleDtL7gSfpjfd6F1oNwce7EwCgYIKoZIzj0EAwIw
ETEPMA0GA1UEAwwGc2Vjb25kMCAXDTI2MTIyMjAzNTI1MloYDzIxMjYxMTI4MDM1
MjUyWjARMQ8wDQYDVQQDDAZzZWNvbmQwWTATBgcqhkjOPQIBBggqhkjOPQMBBwNC
AATkw3U5WpJo1bJTijv2qRKzfljU+qMXL/MYgcW0ytv58Q/D8NAtDtyJq37wKDuC
iQOwO1ZEM4CVqkEClySedbOco1MwUTAdBgNVHQ4EFgQUaIiAaNsalY8oVcRbnfSD
nTY7ubEwHwYDVR0jBBgwFoAUaIiAaNsalY8oVcRbnfSDnTY7ubEwDwYDVR0TAQH/
BAUwAwEB/zAKBggqhkjOPQQDAgNIADBFAiEApqw8r4PBk3PfLGa5IW3RhzGkxXux
cJYLH1LsshFY/YACIFe7M3RZUimW4XICxrH+rLU7A5jJrPoh4KUMNTvyLIeP
-----END CERTIFICATE-----
`,
};

const SERVER = `
const { readFileSync } = require('node:fs');
const options = { key: readFileSync('/run/secrets/key'), cert: readFileSync('/etc/site.pem') };
process.on('SIGTERM', () => process.exit(0));
require('node:https').createServer(options, (_, answer) => answer.end(readFileSync('/srv/pages/index.txt'))).listen(80);
`;

/** The image has no TLS, so the containers run the Node of this machine with its libraries. */
const COMPOSE = JSON.stringify({
  services: {
    web: {
      image: 'shoal/busybox:test',
      command: [join('/node', 'node'), '/srv/pages/server.cjs'],
      ports: [{ target: 80, mode: 'host' }],
      volumes: [
        './pages:/srv/pages:ro',
        `${dirname(process.execPath)}:/node:ro`,
        ...['/usr', '/lib', '/lib64'].filter(existsSync).map((path) => `${path}:${path}:ro`),
      ],
      configs: [{ source: 'certificate', target: '/etc/site.pem' }],
      secrets: [{ source: 'key', mode: 0o400 }],
      healthcheck: { test: 'nc 127.0.0.1 80 </dev/null', interval: '1s' },
      deploy: { replicas: REPLICAS },
    },
    next: { image: 'shoal/busybox:test' },
  },
  configs: { certificate: { external: true } },
  secrets: { key: { external: true } },
});

const set = async (host: Host, kind: 'config' | 'secret', name: string, text: string): Promise<void> => {
  const around = { socket: host.shoalSocket, stdin: Readable.from([Buffer.from(text)]) };
  const { code, out, err } = await shoal([kind, 'set', name, '-'], around);
  ok({ code, stdout: out, stderr: err }, `${kind} set ${name}`);
};

/** Returns the name in the certificate and the text of the page, or why there is no answer. */
const ask = (endpoint: string): Promise<string> =>
  new Promise((resolve) => {
    const options = { rejectUnauthorized: false, agent: false, timeout: ANSWER_MS };
    const asked = get(`https://${endpoint}/`, options, (answer) => {
      const name = (answer.socket as TLSSocket).getPeerCertificate().subject.CN;
      answer.on('data', (text) => resolve(`${name}: ${text}`));
      answer.on('error', (error) => resolve(error.message));
    });
    asked.on('timeout', () => asked.destroy(new Error('no answer')));
    asked.on('error', (error) => resolve(`${endpoint}: ${error.message}`));
  });

const untilAnswered = (host: Host, by: keyof typeof CERTIFICATES): Promise<boolean> =>
  until(`${REPLICAS} tasks answer ${host.name} with the ${by} certificate`, scene.HEAL_MS, async () => {
    const endpoints = (await endpointsAt(host, 'web.site')) ?? [];
    const answers = await Promise.all(endpoints.map(ask));
    return answers.length === REPLICAS && answers.every((answer) => answer === `${by}: welcome`);
  });

/** Clients may use a name for this long. */
const TTL_MS = 1_000;

/** Asks all tasks in turn, by their name, until it is stopped. Returns each different answer once. */
const askWithoutPause = (host: Host): { stop(): Promise<ReadonlySet<string>> } => {
  let isOver = false;
  const answers = new Set<string>();
  const ended = (async () => {
    while (!isOver) {
      const endpoints = await endpointsAt(host, 'web.site');
      if (endpoints === null) answers.add('DNS does not answer');
      const namedAt = performance.now();
      for (const endpoint of endpoints ?? [])
        if (performance.now() - namedAt < TTL_MS) answers.add(await ask(endpoint));
      await pause(50);
    }
  })();
  return {
    async stop() {
      isOver = true;
      await ended;
      return answers;
    },
  };
};

describe.skipIf(!ready.ok)('a web server with a secret key', () => {
  let bed: Bed;

  beforeAll(async () => {
    bed = await scene.mesh('e2e-files', 3);
  });

  afterAll(() => bed?.down());

  it('outlives the host that has set it all, and its certificate is renewed while clients ask', async () => {
    const [first, second, third] = [bed.host(1), bed.host(2), bed.host(3)];
    const pages = join(first.dir, 'pages');
    mkdirSync(pages);
    writeFileSync(join(pages, 'index.txt'), 'welcome');
    writeFileSync(join(pages, 'server.cjs'), SERVER);
    await set(first, 'secret', 'key', KEY);
    await set(first, 'config', 'certificate', CERTIFICATES.first);
    await scene.deploy(bed, 1, 'site', COMPOSE);
    await untilAnswered(second, 'first');
    const neighbour = await scene.cli(first, 'exec', 'site_next', 'cat', '/run/secrets/key');
    expect(neighbour).toMatchObject({ code: 1, out: '' });

    await bed.kill(1);
    await untilAnswered(second, 'first');
    await bed.kill(2);
    await untilAnswered(third, 'first');

    const client = askWithoutPause(third);
    await set(third, 'config', 'certificate', CERTIFICATES.second);
    await untilAnswered(third, 'second');
    expect([...(await client.stop())].sort()).toEqual(['first: welcome', 'second: welcome']);

    const secret = KEY.split('\n')[1] ?? '';
    for (const { dir, name } of bed.hosts()) {
      const found = await run(['grep', '-rlF', '--', secret, dir]);
      expect(found.stdout, `files of ${name} with the key`).toBe('');
    }
    const processes = await run(['ps', 'axeww', '-o', 'args']);
    expect(processes.stdout).not.toContain(secret);
  });
});
