// A move whose target hangs in the last sync must not keep its task down (rule M10). The agents are real, with the built-in engine.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import {
  createHost,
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
while kill -0 ${process.pid}; do sleep 0.1; done`;

const fileOn = (host: Host, name: string): string => join(volumeFolder(host, 'shop_db'), name);

const childrenOf = (pid: number): number[] =>
  readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ').filter(Boolean).map(Number);

it('starts its task again when the last sync stands still, and the next move goes on', async () => {
  const [source, target] = [await createHost('source'), await createHost('target')];
  await startAgent(source);
  const agent = await startAgent(target);
  expect(await on(source, 'init')).toMatchObject({ code: 0 });
  const file = join(source.dir, 'shop.yml');
  const db = { image: 'x', command: ['sh', '-c', PROGRAM], volumes: ['db:/data'], stop_grace_period: '1m' };
  writeFileSync(file, JSON.stringify({ services: { db }, volumes: { db: {} } }));
  expect(await on(source, 'deploy', '-f', file, 'shop')).toMatchObject({ code: 0 });
  expect(await on(target, 'join', await inviteOf(source))).toMatchObject({ code: 0 });
  await until('the source hears the target', async () =>
    (await on(source, 'host', 'inspect', 'target')).out.includes('state: alive'),
  );

  const moved = on(source, 'volume', 'move', 'shop_db', '--to', 'target');
  await until('the task stops', async () => existsSync(fileOn(source, 'stopping')));
  const receivers = childrenOf(agent.pid!).filter((pid) =>
    readFileSync(`/proc/${pid}/cmdline`, 'utf8').includes('program'),
  );
  expect(receivers).toHaveLength(1);
  process.kill(receivers[0]!, 'SIGSTOP');
  writeFileSync(fileOn(source, 'go'), '');
  expect(await moved).toMatchObject({ code: 1, err: expect.stringContaining('made no progress for') });
  await until(
    'the task runs again',
    async () => readFileSync(fileOn(source, 'starts'), 'utf8') === 'start\nstart\n',
  );
  await until('the receiver is gone', async () => !childrenOf(agent.pid!).includes(receivers[0]!));

  const again = await on(source, 'volume', 'move', 'shop_db', '--to', 'target');
  expect(again, again.err).toMatchObject({ code: 0 });
  expect(readFileSync(fileOn(target, 'saves'), 'utf8')).toBe('saved\nsaved\n');
});
