// A crash and a power cut keep a container's files, and a server beside its stale pid file recovers.

import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, ok, until } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';

const ready = available();

/** Each program ends with an error once `/crash` exists. */
const UNTIL_CRASH = 'until rm /crash 2>/dev/null; do sleep 0.2; done; exit 1';
const STACK = JSON.stringify({
  services: {
    queue: {
      image: 'shoal/busybox:test',
      restart: 'always',
      init: true,
      secrets: ['key'],
      command: ['sh', '-c', `cat /run/secrets/key >>/runs; sync; echo run $$(wc -c </runs); ${UNTIL_CRASH}`],
    },
    server: {
      image: 'shoal/busybox:test',
      restart: 'always',
      init: true,
      command: ['sh', '-c', `[ -e /server.pid ] && exit 1; touch /server.pid; sync; ${UNTIL_CRASH}`],
    },
  },
  secrets: { key: { content: 'k' } },
});

describe.skipIf(!ready.ok)('a container that is cut off', () => {
  let bed: Bed;
  const shoal = async (...words: string[]): Promise<string> => (await scene.cli(bed.host(1), ...words)).out;
  const idOf = async (service: string) => (await running(bed, `app_${service}`))[0]?.id;
  const crash = async (id = '') => ok(await bed.docker(1, 'exec', id, 'touch', '/crash'));
  const untilRun = (number: number) =>
    until(`run ${number}`, scene.HEAL_MS, async () => {
      const isLogged = (await shoal('logs', 'app_queue')).includes(`run ${number}`);
      return isLogged && (await shoal('ps', 'app_queue')).includes('running');
    });

  beforeAll(async () => {
    bed = await scene.mesh('e2e-crash', 1);
    await scene.deploy(bed, 1, 'app', STACK);
  });

  afterAll(() => bed?.down());

  it('starts again with its files, and `logs -p` shows only the run before', async () => {
    const id = await idOf('queue');
    for (const number of [2, 3]) {
      await crash(id);
      await untilRun(number);
      expect((await shoal('logs', '-p', 'app_queue')).match(/run \d/g)).toEqual([`run ${number - 1}`]);
    }
    expect(await idOf('queue')).toBe(id);
  });

  it('is replaced after a power cut only if it does not start beside its pid file', async () => {
    const [queue, server] = [await idOf('queue'), await idOf('server')];
    await bed.kill(1);
    await bed.raise(1);
    await untilRun(4);
    expect(await idOf('queue')).toBe(queue);
    await until('a problem names the old container', scene.HEAL_MS + 60_000, async () =>
      /app_server\.1\.\w+ on h1 did not start again/.test(await shoal('status')),
    );
    expect([undefined, server]).not.toContain(await idOf('server'));
    ok(await bed.docker(1, 'inspect', server ?? ''));
  });
});
