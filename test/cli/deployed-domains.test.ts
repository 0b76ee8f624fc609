/** A command does not succeed while visitors are turned away at one of its domains, with a fake agent. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { afterAll, expect, it, onTestFinished } from 'vitest';
import type { Context } from '../../cli/connection/context.ts';
import { untilDeployServed } from '../../cli/follow/domains/wait.ts';
import { selfSigned } from '../self-signed.ts';
import { refuse, startFakeAgent } from './fake-agent.ts';
import { shoal } from './run.ts';

const folder = mkdtempSync(join(tmpdir(), 'shoal-deployed-'));
afterAll(() => rmSync(folder, { recursive: true }));

const waiting = {
  name: 'a.test',
  state: 'waiting',
  hosts: [],
  faults: [],
  pointsHere: true,
  routes: [{ service: 'shop_web' }],
};
const ready = { ...waiting, state: 'ready', hosts: ['alpha'] };

it.each([
  ['waits for a certificate', [waiting, waiting, ready], 0, /^$/],
  ['fails if the CA refuses', [waiting, { ...waiting, state: 'failed' }], 1, /cannot reach a.test/],
  ['ignores a name that points elsewhere', [{ ...waiting, pointsHere: false }], 0, /^$/],
  ['ignores a name that the silent host may serve', [{ ...waiting, certificate: {} }], 0, /^$/],
  ['ignores services that it has left out', [{ ...waiting, routes: [{ service: 'other' }] }], 0, /^$/],
])('while a host is unreachable, even an unchanged deploy %s', async (_, looks, code, said) => {
  const told: string[] = [];
  const context = {
    call: async () => ({
      data: [looks.shift()],
      freshness: { silent: ['beta'] },
    }),
    tell: (line: string) => told.push(line),
    io: { env: {}, stdout: {}, stderr: { write: () => true } },
  } as unknown as Context;
  const results = [{ service: 'shop_web', result: 'unchanged' as const }];
  const failure = await untilDeployServed(context, results);
  expect(failure).toHaveLength(code);
  expect([...told, ...failure].join()).toMatch(said);
  expect(looks).toEqual([]);
});

it.each([
  ["Let's Encrypt", 'nothing was changed'],
  ['Test', 'the agent was asked'],
])('a self-signed certificate in place of one from %s: %s', async (issuer, said) => {
  const agent = await startFakeAgent({
    'GET /domains': () => [{ ...ready, certificate: { issuer } }],
    'POST /domains/:name/certificate': () => refuse('NOT_RUNNING', 'the agent was asked'),
  });
  onTestFinished(() => agent.close());
  const { certFile, keyFile } = selfSigned(folder, 'DNS:a.test');
  const stdin = Object.assign(Readable.from(['\n']), { isTTY: true });
  const io = { socket: agent.socket, isTerminal: true, stdin };
  expect((await shoal(['domain', 'cert', 'a.test', certFile, keyFile], io)).err).toContain(said);
});
