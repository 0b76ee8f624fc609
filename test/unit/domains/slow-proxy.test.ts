/** When the agent keeps a running Caddy whose admin API is silent. */
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { isCaddyOnlySlow, MAX_CADDY_ADMIN_TIMEOUTS } from '../../../agent/features/domains/proxy/proxy.ts';

const BROKEN = { hasSocket: true, serves: false, isOverloaded: false, silences: MAX_CADDY_ADMIN_TIMEOUTS };

it.each([
  ['answers nobody', false, {}],
  ['still answers visitors', true, { serves: true }],
  ['is on an overloaded host', true, { isOverloaded: true }],
  ['has lost its socket', false, { serves: true, hasSocket: false }],
  ['stays silent for ten minutes', false, { serves: true, silences: 20 }],
])('a Caddy that %s is kept: %s', async (_, isKept, facts) => {
  const { hasSocket, serves, isOverloaded, silences } = { ...BROKEN, ...facts };
  const folder = mkdtempSync(join(tmpdir(), 'proxy-'));
  if (hasSocket) writeFileSync(join(folder, 'admin.sock'), '');
  const server = createServer((_, response) => (serves ? response.writeHead(404).end() : response.destroy()));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => {
    server.close();
    rmSync(folder, { recursive: true });
  });
  const { port } = server.address() as AddressInfo;
  expect(await isCaddyOnlySlow(folder, silences, isOverloaded, port)).toBe(isKept);
});
