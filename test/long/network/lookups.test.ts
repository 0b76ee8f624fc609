// Containers that can ask no other agent wait for names while theirs restarts (rule N13).
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, BUSYBOX_IMAGE, ok, prepareImages, raiseBed } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { tell } from '../../hosts/mesh.ts';
import { placed } from '../../hosts/reach.ts';
import { deploy, HEAL_MS, untilAllAlive } from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';

const stack = (name: string) =>
  `services: { ${name}: { image: ${BUSYBOX_IMAGE}, deploy: { placement: { constraints: [node.hostname == h1] } } } }`;
/**
 * Twenty look-ups of glibc, each in the background. More tries than the usual two leave room for a busy
 * machine.
 */
const LOOKUPS = `export RES_OPTIONS=attempts:5
for i in $(seq 20); do (getent ahosts "$0" >/dev/null && echo found || echo failed) & sleep 0.25; done; wait`;

let bed: Bed;

const poll = <T>(read: () => T | Promise<T>) => expect.poll(read, { timeout: HEAL_MS, interval: 250 });
const taskOf = async (name: string) => (await running(bed, `${name}_${name}`))[0]!;
const inTask = async (name: string, script: string) =>
  (await bed.docker(1, 'exec', (await taskOf(name)).id, 'sh', '-c', script, name)).stdout;
const setOf = async (name: string) => ok(await bed.exec(1, ['nft', 'list', 'set', 'ip', 'shoal', name]));
const outcomes = (output: string): string[] => [...new Set(output.trim().split('\n'))];

describe.skipIf(!available().ok)('the look-ups of containers', () => {
  beforeAll(async () => {
    bed = await raiseBed({ name: 'long-lookups', hosts: 2, agents: true });
    await prepareImages(bed);
    await tell(bed.host(1), 'init');
    await deploy(bed, 1, 'first', stack('first'));
  });
  afterAll(() => bed?.down());

  it.each(['SIGTERM', 'SIGKILL'] as const)(
    'wait on a single host, through a restart by %s',
    async (signal) => {
      const asked = inTask('first', LOOKUPS);
      await sleep(1_000);
      await bed.stopAgent(1, signal);
      await poll(() => setOf('awaited')).toContain('169.254.20.10');
      await bed.startAgent(1);
      expect(outcomes(await asked)).toEqual(['found']);
    },
  );

  it('fail after a longer absence, and those of the host never wait', async () => {
    await bed.stopAgent(1);
    for (const address of ['127.0.20.10', '169.254.20.10'])
      expect((await bed.exec(1, ['dig', '+tries=1', `@${address}`, 'first.shoal'])).stdout).toContain(
        'refused',
      );
    expect(await setOf('missed')).not.toContain('elements');
    expect(await inTask('first', 'lookup "$0" || echo failed')).toBe('failed\n');
    await poll(() => setOf('awaited')).not.toContain('elements');
    expect(await inTask('first', 'nslookup "$0" 169.254.20.10 2>&1')).toContain('refused');
    await bed.startAgent(1);
  });

  it('wait in a larger mesh only if they have no second resolver', async () => {
    await tell(bed.host(2), 'join', await tell(bed.host(1), 'invite'));
    await untilAllAlive(bed);
    // A host can be a second resolver only once it has joined the overlay network, which takes longer.
    await poll(() => setOf('hosts')).toContain(bed.host(2).address);
    await deploy(bed, 1, 'second', stack('second'));
    const [first, second] = await Promise.all(
      ['first', 'second'].map(async (name) => (await placed(bed, await taskOf(name))).address),
    );
    await poll(() => setOf('patient')).toContain(`{ ${first} }`);
    await bed.stopAgent(1);
    expect(await inTask('second', 'lookup "$0"')).toBe(`${second}\n`);
    await bed.startAgent(1);
    await bed.kill(2);
    await poll(() => setOf('patient')).toContain(second);
  });
});
