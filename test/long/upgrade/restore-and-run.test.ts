// `shoal run`, `shoal restore` and `shoal host drain` as operations of the agent, on real hosts and beside a host of 0.2.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, BUSYBOX_IMAGE, ok } from '../../hosts/bed.ts';
import { HEAL_MS } from '../../hosts/run.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { prepareRelease, shoalOf, startReleasedAgent } from './released.ts';

const STACK = `services: {web: {image: "${BUSYBOX_IMAGE}", command: [sleep, "1000"], stop_grace_period: 1s}}`;
const ON_H2 = `image: "${BUSYBOX_IMAGE}", command: [sleep, "1000"], deploy: {placement: {constraints: [node.hostname==h2]}}`;
const KEPT = `{services: {db: {${ON_H2}, stop_grace_period: 1s, volumes: ["db:/data"]}}, volumes: {db: {}}}`;
const SLOW = `services: {web: {${ON_H2}, stop_grace_period: 15s}}`;

const released = await prepareRelease();

describe.skipIf(!available().ok)('restore and run', () => {
  let bed: Bed;

  const type = (index: number, line: string) =>
    bed.exec(index, ['bash', '-o', 'pipefail', '-c', line], { cwd: bed.host(1).dir, timeoutMs: 120_000 });
  const expectCommands = (count: number) =>
    expect
      .poll(async () => ok(await bed.docker(2, 'ps')).split('-run-').length - 1, { timeout: HEAL_MS })
      .toBe(count);

  beforeAll(async () => {
    bed = await scene.mesh('long-restore-run', 2);
    writeFileSync(join(bed.host(1).dir, 'shop.yml'), STACK);
    ok(await type(1, 'shoal deploy -f shop.yml shop'));
  });

  afterAll(() => bed?.down());

  it('a slow reader gets all the output of another host, and the exit code', async () => {
    const ran = await type(1, "shoal run --host h2 web -- sh -c 'seq 50000; exit 3' | (sleep 15; wc -l)");
    expect(ran).toMatchObject({ code: 3, stdout: '50000\n', stderr: '' });
    const list = `curl -s --unix-socket ${bed.host(1).shoalSocket} http://shoal/shoal/v1/operations`;
    expect(JSON.parse(ok(await type(1, list))).data).toMatchObject([{ state: 'failed' }]);
  });

  it('the container of a killed client is removed', async () => {
    const ran = type(1, 'echo $$ > pid; exec shoal run --host h2 web -- sleep 1000');
    await expectCommands(1);
    ok(await type(1, 'kill -KILL $(cat pid)'));
    await ran;
    await expectCommands(0);
    expect(ok(await type(1, 'shoal services'))).not.toContain('-run-');
  });

  it('a command outlives the crash of the agent that was asked', async () => {
    const ran = type(1, "shoal run --host h2 web -- sh -c 'sleep 8; exit 4'");
    await expectCommands(1);
    await bed.stopAgent(1, 'SIGKILL');
    await bed.startAgent(1);
    expect(await ran).toMatchObject({ code: 4, stderr: expect.stringContaining('output is not complete') });
    expect(ok(await type(1, 'shoal services'))).not.toContain('-run-');
  });

  it('curl restores a backup', async () => {
    ok(await type(1, 'shoal backup mesh.json && shoal rm shop_web'));
    const curl = `curl -sN --unix-socket ${bed.host(1).shoalSocket} http://shoal/shoal/v1/restore`;
    expect(ok(await type(1, `${curl} --data-binary @mesh.json`))).toContain('"action":"create"');
    expect(ok(await type(1, 'shoal services'))).toContain('shop_web');
  });

  it.skipIf(!released.ok)(
    "the command line of 0.2 works with today's agent, and the reverse says what to do",
    async () => {
      expect(ok(await type(1, `${shoalOf()} run web -- echo hello`))).toBe('hello');
      await bed.stopAgent(2);
      await startReleasedAgent(bed, 2);
      await scene.untilAllAlive(bed);
      ok(await type(2, `${shoalOf()} backup old.json`));
      // The old agent refuses a large request before it has arrived.
      ok(
        await type(1, 'for n in 1 2 3 4 5 6; do head -c 300000 /dev/urandom | shoal config set c$n -; done'),
      );
      ok(await type(1, 'shoal backup large.json'));
      for (const line of ['run web true', 'restore old.json', 'restore large.json'])
        expect(await type(2, `shoal ${line}`), line).toMatchObject({
          code: 1,
          stderr: expect.stringMatching(/^shoal: the agent of this host is too old.*\n$/),
        });
      expect(ok(await type(1, 'shoal rm shop_web && shoal restore old.json'))).toMatch(/shop_web +created/);
    },
  );

  it.skipIf(!released.ok)('an agent of 0.2 drains its host, and names the data that stays', async () => {
    writeFileSync(join(bed.host(1).dir, 'kept.yml'), KEPT);
    ok(await type(1, 'shoal deploy -f kept.yml kept'));
    const drained = await type(2, 'shoal host drain h2');
    expect(ok(drained)).toContain('h2 runs nothing more');
    expect(drained.stderr).toContain('kept_db stops, since its data is in kept_db on h2');
    expect(ok(await bed.docker(2, 'ps'))).not.toContain('kept_db');
    ok(await type(2, 'shoal host activate h2'));
  });

  it("a drain's wait outlives the crash of the agent that was asked", async () => {
    writeFileSync(join(bed.host(1).dir, 'slow.yml'), SLOW);
    ok(await type(1, 'shoal deploy -f slow.yml slow'));
    const drained = type(1, 'shoal host drain h2');
    await expect.poll(async () => ok(await type(2, 'shoal hosts')), { timeout: HEAL_MS }).toContain('drain');
    await bed.stopAgent(1, 'SIGKILL');
    await bed.startAgent(1);
    expect(ok(await drained)).toContain('h2 runs nothing more');
    expect(ok(await bed.docker(2, 'ps'))).not.toContain('slow_web');
  });
});
