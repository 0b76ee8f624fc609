// Real agents with the built-in engine: a move whose target hangs in the last sync (rule M10), and a standby
// between workers. Both tests mostly wait, so they run side by side.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import type { VolumeInfo } from '../../../protocol/base/contract/api.ts';
import {
  createHost,
  endAgent,
  endAll,
  type Host,
  inviteOf,
  on,
  startAgent,
  until,
  volumeFolder,
} from '../../cli/hosts.ts';

afterAll(endAll);

/** Ends only when the file `go` exists, and then has something to save. */
const PROGRAM = `cd $$MOUNT_DATA; echo start >> starts
trap ': > stopping; until [ -e go ]; do sleep 0.1; done; echo saved >> saves; exit 0' TERM
while kill -0 ${process.pid}; do sleep 0.5; done`;

const fileOn = (host: Host, name: string): string => join(volumeFolder(host, 'shop_db'), name);

const childrenOf = (pid: number): number[] =>
  readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ').filter(Boolean).map(Number);

async function must(host: Host, ...args: string[]): Promise<string> {
  const { code, out, err } = await on(host, ...args);
  expect(code, err).toBe(0);
  return out.trim();
}

it.concurrent('a move starts its task again when the last sync stands still, and the next move goes on', async () => {
  const [source, target] = [await createHost('source'), await createHost('target')];
  await startAgent(source);
  const agent = await startAgent(target);
  expect(await on(source, 'init')).toMatchObject({ code: 0 });
  const file = join(source.dir, 'shop.yml');
  const db = { image: 'x', command: ['sh', '-c', PROGRAM], volumes: ['db:/data'], stop_grace_period: '1m' };
  writeFileSync(file, JSON.stringify({ services: { db }, volumes: { db: {} } }));
  expect(await on(source, 'deploy', '-f', file, 'shop')).toMatchObject({ code: 0 });
  expect(await on(target, 'join', await inviteOf(source))).toMatchObject({ code: 0 });
  await until('the source hears the target', async () => {
    const { data } = JSON.parse(await must(source, 'host', 'inspect', 'target', '--json'));
    return data.state === 'alive';
  });

  const moved = on(source, 'volume', 'move', 'shop_db', '--to', 'target');
  await until('the task stops', async () => existsSync(fileOn(source, 'stopping')));
  const receivers = childrenOf(agent.pid!).filter((pid) =>
    readFileSync(`/proc/${pid}/cmdline`, 'utf8').includes('program'),
  );
  expect(receivers).toHaveLength(1);
  process.kill(receivers[0]!, 'SIGSTOP');
  writeFileSync(fileOn(source, 'go'), '');
  expect(await moved).toMatchObject({ code: 1 });
  await until(
    'the task runs again',
    async () => readFileSync(fileOn(source, 'starts'), 'utf8') === 'start\nstart\n',
  );
  await until('the receiver is gone', async () => !childrenOf(agent.pid!).includes(receivers[0]!));

  const again = await on(source, 'volume', 'move', 'shop_db', '--to', 'target');
  expect(again, again.err).toMatchObject({ code: 0 });
  expect(readFileSync(fileOn(target, 'saves'), 'utf8')).toBe('saved\nsaved\n');
});

/** The only operator host runs nothing. */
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

it.concurrent('a standby goes from worker to worker, and the former data is set aside there', async ({
  expect,
}) => {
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
  const [primary, standbyHost] = [
    workers.find(({ name }) => name === host)!,
    workers.find(({ name }) => name !== host)!,
  ];
  const rowsOf = (where: Host, volume = 'shop_data'): string => join(volumeFolder(where, volume), 'rows');

  writeFileSync(rowsOf(primary), 'copied');
  const writtenAt = Date.now();
  await expect
    .poll(async () => Date.parse((await volumes())[0]?.standby?.copies[0]?.takenAt ?? ''))
    .toBeGreaterThan(writtenAt);
  await endAgent(agents.get(primary)!, 'SIGKILL');
  writeFileSync(rowsOf(primary), 'given up');
  await expect
    .poll(async () => (await on(boss, 'failover', 'shop', '--force', '--yes', '--detach')).code, {
      interval: 500,
    })
    .toBe(0);
  await expect.poll(() => readFileSync(rowsOf(standbyHost), 'utf8')).toBe('copied');

  await startAgent(primary);
  await expect
    .poll(async () => readFileSync(rowsOf(primary, (await volumes())[1]?.name ?? 'none'), 'utf8'))
    .toBe('given up');
  expect(readFileSync(rowsOf(standbyHost), 'utf8')).toBe('copied');
});
