/** What the agent makes of power cuts, slow hosts, and the ways of other programs. */
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer as createHttpServer } from 'node:http';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { iptablesChanges, overlayAcceptRules } from '../../agent/base/system/accept-rules.ts';
import { openAgentRunRecord } from '../../agent/base/system/last-run.ts';
import { reasonFromStderr } from '../../agent/base/system/tools.ts';
import { delay } from '../../agent/base/waiting.ts';
import { withHostTimeout } from '../../agent/between/calls/timeouts.ts';
import { containersNeedingChains } from '../../agent/drivers/engine/docker/chains-gone.ts';
import { dialDocker } from '../../agent/drivers/engine/docker/dial.ts';
import { probeLargePackets } from '../../agent/drivers/network/echo.ts';
import { askEngine } from '../../agent/serve/docker-api/engine.ts';
import { findFreeRange, rangeCidr } from '../../protocol/base/addresses/range.ts';
import { parseSubnet } from '../../protocol/base/addresses/subnet.ts';
import { isOldProxy } from '../../protocol/network/domains/old-proxy.ts';
import { stateOf } from '../../sim/mesh/mesh.ts';
import { hostOf, readyMesh } from './mesh/scenario.ts';

function folder(): string {
  const dir = mkdtempSync(join(tmpdir(), 'machines-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  return dir;
}

it.each([
  ['restart', true, {}],
  ['upgrade', true, { version: '2' }],
  ['killed', false, {}],
  ['reboot', true, { boot: 'b' }],
  ['power-cut', false, { boot: 'b' }],
])('a start knows its cause: %s', (cause, hasStopped, change) => {
  const [dir, run] = [folder(), { boot: 'a', version: '1' }];
  const first = openAgentRunRecord(dir, run);
  if (hasStopped) first.end();
  const second = openAgentRunRecord(dir, { ...run, ...change });
  for (const one of [first, second]) one.end();
  expect([first.start, second.start?.cause]).toEqual([undefined, cause]);
});

it('a host that lives gets more time once a limit has run out, up to four times as much', async () => {
  const mesh = readyMesh(2);
  const member = { loop: hostOf(mesh, 1).agent!.loop };
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const ask = async (host: string, ms: number) => {
    const asked = withHostTimeout(member, host, 2_000, () => delay(ms)).then(() => 'answered', String);
    await vi.advanceTimersByTimeAsync(ms);
    return asked;
  };
  const slow = stateOf(hostOf(mesh, 2)).self;
  expect([
    await ask(slow, 5_000),
    await ask(slow, 5_000),
    await ask(slow, 5_000),
    await ask(slow, 9_000),
  ]).toEqual([
    'Error: no answer within 2 s',
    'Error: no answer within 4 s',
    'answered',
    'Error: no answer within 8 s',
  ]);
  expect([await ask('unheard', 3_000), await ask('unheard', 3_000)]).toEqual(
    Array(2).fill('Error: no answer within 2 s'),
  );
});

it('an agent that does not echo in time is not taken for a wrong MTU', async () => {
  const server = createServer((guest) => guest.resume()).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  expect(await probeLargePackets('127.0.0.1', (server.address() as AddressInfo).port, 500)).toEqual({
    fault: 'silent',
  });
});

it("a program's warning is not given as the reason of its failure", () => {
  const warning = '# Warning: table ip nat is managed by iptables-nft, do not touch!\n';
  expect([reasonFromStderr(warning), reasonFromStderr(`${warning}Error: no such table\n`)]).toEqual([
    undefined,
    'Error: no such table',
  ]);
  expect(
    reasonFromStderr(
      'Warning: Extension comment revision 0 not supported, missing kernel module?\nRULE_APPEND failed',
    ),
  ).toMatch(/^RULE_APPEND failed .*kernel-modules-extra/);
});

it("only containers on Docker's own bridges, or with its ports, need its chains", () => {
  const container = (name: string, network: string, Ports: object[] = []) => ({
    ...{ Names: [`/${name}`], Ports },
    NetworkSettings: { Networks: { [network]: {} } },
  });
  const listed = [
    container('task', 'shoal', [{ PrivatePort: 80 }]),
    container('proxy', 'host'),
    container('plain', 'bridge'),
    container('gate', 'shoal', [{ PrivatePort: 80, PublicPort: 8080 }]),
  ];
  expect(containersNeedingChains(listed)).toEqual(['gate', 'plain']);
});

it("a new mesh keeps clear of Tailscale's range, and an older one lets DNS in ahead of Tailscale's chain", () => {
  expect(rangeCidr(findFreeRange([parseSubnet('10.0.0.0/8')!])!)).toBe('198.18.0.0/15');
  const [names] = overlayAcceptRules('100.64.0.0/12', 7946).filter(({ chain }) => chain === 'INPUT');
  const rule = `${names!.match} -m comment --comment shoal -j ACCEPT`;
  const changes = (first: string) =>
    iptablesChanges(['-P INPUT ACCEPT', `-A INPUT ${first}`, `-A INPUT ${rule}`], 'shoal', [names!]);
  expect(changes('-j ts-input')).toEqual([`-D INPUT ${rule}`, `-I INPUT 1 ${rule}`]);
  expect(changes('-j other')).toEqual([]);
});

it('only an official Caddy below the default is called old', () => {
  const images = [
    'caddy:2.11.3',
    'docker.io/library/caddy:2.10-alpine',
    'caddy:2.11.9',
    'caddy:2.11',
    'caddy:2',
    'me/caddy:2.6.0',
  ];
  expect(images.filter(isOldProxy)).toEqual(images.slice(0, 2));
});

it.each([
  [24, '/v1.40/networks'],
  [47, '/v1.47/networks'],
])('a client of version 1.%i asks Docker 29 by %s', async (version, path) => {
  const socketPath = join(folder(), 'docker.sock');
  const server = createHttpServer(({ url }, answer) =>
    answer
      .writeHead(200, { 'api-version': '1.52', 'content-type': 'application/json' })
      .end(JSON.stringify({ MinAPIVersion: '1.40', url })),
  ).listen(socketPath);
  const over = new AbortController();
  onTestFinished(() => {
    over.abort();
    server.close();
  });
  await once(server, 'listening');
  const caller = { engine: dialDocker({ url: 'here', socketPath }), version, gone: over.signal };
  expect(await askEngine(caller, '/networks')).toMatchObject({ url: path });
});
