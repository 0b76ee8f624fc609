// Two workers own a volume and keep its standby, while the only operator host runs nothing. The engine is the built-in one.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import type { VolumeInfo } from '../../../protocol/contract/api.ts';
import { createHost, endAgent, endAll, type Host, on, startAgent, volumeFolder } from '../../cli/hosts.ts';

const FILE = `
services:
  db:
    image: x
    command: sleep 1000
    volumes: ["data:/data"]
    deploy: { placement: { constraints: ["node.hostname != boss"] } }
volumes:
  data: { x-shoal: { copies: 1, every: 1s } }
`;

afterAll(endAll);

async function must(host: Host, ...args: string[]): Promise<string> {
  const { code, out, err } = await on(host, ...args);
  expect(code, err).toBe(0);
  return out.trim();
}

it('copies from worker to worker, and sets the former data aside there', async () => {
  const [boss, ...workers] = [await createHost('boss'), await createHost('w1'), await createHost('w2')];
  const agents = new Map(
    await Promise.all([boss, ...workers].map(async (host) => [host, await startAgent(host)] as const)),
  );
  await must(boss, 'init');
  for (const worker of workers) await must(worker, 'join', await must(boss, 'invite', '--role', 'worker'));
  writeFileSync(join(boss.dir, 'shop.yml'), FILE);
  await must(boss, 'deploy', '-f', join(boss.dir, 'shop.yml'), 'shop');
  const volumes = async (): Promise<VolumeInfo[]> =>
    JSON.parse(await must(boss, 'volume', 'ls', '--json')).data;
  const { host } = (await volumes())[0]!;
  const [owner, keeper] = [
    workers.find(({ name }) => name === host)!,
    workers.find(({ name }) => name !== host)!,
  ];
  const rowsOf = (where: Host, volume = 'shop_data'): string => join(volumeFolder(where, volume), 'rows');

  writeFileSync(rowsOf(owner), 'copied');
  const writtenAt = Date.now();
  await expect
    .poll(async () => Date.parse((await volumes())[0]?.standby?.copies[0]?.takenAt ?? ''))
    .toBeGreaterThan(writtenAt);
  await endAgent(agents.get(owner)!, 'SIGKILL');
  writeFileSync(rowsOf(owner), 'given up');
  await expect
    .poll(async () => (await on(boss, 'volume', 'use', 'shop_data', keeper.name)).code, { interval: 500 })
    .toBe(0);
  await expect.poll(() => readFileSync(rowsOf(keeper), 'utf8')).toBe('copied');

  await startAgent(owner);
  await expect
    .poll(async () => readFileSync(rowsOf(owner, (await volumes())[1]?.name ?? 'none'), 'utf8'))
    .toBe('given up');
  expect(readFileSync(rowsOf(keeper), 'utf8')).toBe('copied');
});
