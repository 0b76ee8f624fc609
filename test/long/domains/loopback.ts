// Runs a real Caddy on loopback with the configuration that an agent would give it, and servers that stand
// for tasks.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type RequestListener, type RequestOptions } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { CADDY_MOUNT, caddyConfigJson } from '../../../agent/features/domains/proxy/admin.ts';
import { caddyApps } from '../../../agent/features/domains/proxy/config.ts';
import type { CaddyDialect } from '../../../agent/features/domains/proxy/dialect.ts';
import { askHttp } from '../../../agent/features/domains/request.ts';
import type { ProxyPlan, ProxyRoute } from '../../../protocol/network/domains/proxy.ts';

export async function startTask(listener?: RequestListener, wantedPort = 0, address = '127.0.0.1') {
  const server = createServer(listener).listen(wantedPort, address);
  await once(server, 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const { port } = server.address() as AddressInfo;
  return { server, port, to: { endpoints: [`127.0.0.1:${port}`] } };
}

/** A task that does not listen. */
export async function absentTask() {
  const task = await startTask();
  await once(task.server.close(), 'close');
  return task;
}

/** Serves `routes` as the domain app.test. */
export async function startProxy(
  program: string,
  dialect: CaddyDialect,
  routes: ProxyRoute[],
  more: Partial<ProxyPlan> = {},
) {
  const plan: ProxyPlan = {
    image: '',
    isImageSet: true,
    patienceMs: null,
    trusted: [],
    keptHeaders: [],
    thumbprint: null,
    sites: [{ name: 'app.test', isPlain: true, isOrdered: false, certificate: null, routes }],
    rules: new Map(),
    locks: [],
    ...more,
  };
  const folder = mkdtempSync(join(tmpdir(), 'caddy-'));
  const [{ port }, { port: tlsPort }] = await Promise.all([absentTask(), absentTask()]);
  const config = caddyConfigJson('test', caddyApps(plan, { mesh: 'm', dialect }))
    .replaceAll(`${CADDY_MOUNT}/`, `${folder}/`)
    .replace('":80"', `"127.0.0.1:${port}"`)
    .replace('":443"', `"127.0.0.1:${tlsPort}"`);
  writeFileSync(join(folder, 'config.json'), config);
  const caddy = spawn(program, ['run', '--config', 'config.json'], { cwd: folder, env: { HOME: folder } });
  const ended = once(caddy, 'close');
  let output = '';
  caddy.stderr.on('data', (chunk) => {
    output += chunk;
  });
  onTestFinished(async () => {
    caddy.kill('SIGKILL');
    await ended;
    rmSync(folder, { recursive: true });
  });
  const ask = (path: string, options: RequestOptions = {}, ms = 60_000) =>
    askHttp(
      { host: '127.0.0.1', port, path, ...options, headers: { host: 'app.test', ...options.headers } },
      ms,
    );
  await expect
    .poll(() => ask('/.well-known/shoal-health').catch(() => output))
    .toMatchObject({ status: 200 });
  return { ask, port, tlsPort, folder, output: () => output };
}
