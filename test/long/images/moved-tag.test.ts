// The tag of a service with data moves in a real registry (rule N4).
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { shoal } from '../../cli/run.ts';
import { type Bed, ok, until } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { type Registry, registryAvailable, registryOf } from '../../hosts/registry.ts';
import * as scene from '../../hosts/scenario.ts';

const ready = await registryAvailable();
if (!ready.ok) console.warn(`left out: moved tags, because ${ready.why}`);

describe.skipIf(!ready.ok)('a service with data', () => {
  let bed: Bed;
  beforeAll(async () => {
    bed = await scene.mesh('e2e-moved', 1);
  });
  afterAll(() => bed?.down());

  const run = (line: string, stdin?: Readable) =>
    shoal(line.split(' '), {
      socket: bed.host(1).shoalSocket,
      cwd: bed.host(1).dir,
      ...(stdin && { stdin }),
    });

  async function servedBy(service: string): Promise<string> {
    const [task] = await running(bed, service);
    return ok(await bed.docker(1, 'exec', task!.id, 'cat', '/www/index.html')).trim();
  }

  /** Deploys the first release, and pushes the second. */
  async function release(stack: string, registry: Registry): Promise<void> {
    const app = { image: `${registry.address}/app:stable`, volumes: ['data:/data'], stop_grace_period: '1s' };
    const file = { name: stack, services: { app }, volumes: { data: {} } };
    writeFileSync(join(bed.host(1).dir, 'compose.yaml'), JSON.stringify(file));
    await registry.push(1, 'app:stable', 'one');
    expect(await run('deploy')).toMatchObject({ code: 0 });
    await registry.push(1, 'app:stable', 'two');
  }

  it('gets a public image only once somebody has asked for it', async () => {
    const registry = registryOf(bed, 5000);
    await registry.start();
    await release('open', registry);
    await until('the status names the risk', scene.HEAL_MS, async () =>
      (await run('status')).out.includes('a deploy is refused once the tag of open_app'),
    );
    for (const line of ['deploy', 'deploy --yes', 'compose up -d']) {
      const { code, err } = await run(line);
      expect([code > 0, err]).toEqual([true, expect.stringContaining('pull_policy: always')]);
    }
    expect(await run('deploy --pull missing')).toMatchObject({ code: 0 });
    expect(await servedBy('open_app')).toBe('one');
    expect(await run('compose pull')).toMatchObject({ code: 0 });
    expect((await run('status')).out).toContain('there is a newer image for open_app');
    expect(await run('compose up -d --wait')).toMatchObject({ code: 0 });
    expect(await servedBy('open_app')).toBe('two');
    expect((await run('status')).out).not.toContain('newer image');
  });

  it('follows the tag of an image that needs a login', async () => {
    const registry = registryOf(bed, 5002, { asksLogin: true });
    await registry.start();
    const password = Readable.from([Buffer.from('pass\n')]);
    await run(`login ${registry.address} --username someone --password-stdin`, password);
    await release('own', registry);
    expect(await run('deploy')).toMatchObject({ code: 0 });
    expect(await servedBy('own_app')).toBe('two');
  });
});
