// A sync follows a migration, and a failover soon after it runs the migration again.
import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Bed, BUSYBOX_IMAGE } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { folderOf } from './answers.ts';
import { untilCopied, VOLUME } from './standby.ts';

const script = (text: string) => ({ image: BUSYBOX_IMAGE, command: ['sh', '-c', text], init: true });

/** Each run of the migration adds its version to the database's file. */
const file = (version: number): string =>
  JSON.stringify({
    services: {
      db: { ...script('nc -ll -p 7000 -e sh -c "head -n 1 >>/data/runs"'), volumes: ['data:/data'] },
      migrate: {
        ...script(`until echo ${version} | nc db 7000; do sleep 1; done`),
        restart: 'no',
        depends_on: ['db'],
      },
      web: {
        ...script('sleep 1d'),
        depends_on: { migrate: { condition: 'service_completed_successfully' } },
      },
    },
    volumes: { data: { 'x-shoal': { copies: 1, every: '1h', failover: 'fenced', after: '10s' } } },
  });

describe.skipIf(!available().ok)('a migration of a volume with an hourly standby', () => {
  let bed: Bed;
  beforeAll(async () => {
    bed = await scene.mesh('long-migration', 3);
  });
  afterAll(() => bed?.down());

  it('reaches the standby at once, and runs again after a failover', async () => {
    await scene.deploy(bed, 1, 'pg', file(1));
    await untilCopied(bed, 1, 0);
    const before = Date.now();
    await scene.deploy(bed, 1, 'pg', file(2));
    const [db] = await running(bed, 'pg_db');
    const writtenAt = statSync(join(folderOf(bed.host(db!.host), VOLUME), 'runs')).mtimeMs;
    expect(writtenAt).toBeGreaterThan(before);
    const { standbyHost } = await untilCopied(bed, 1, writtenAt);
    await bed.kill(db!.host);
    const runs = () => readFileSync(join(folderOf(bed.host(standbyHost), VOLUME), 'runs'), 'utf8');
    await expect.poll(runs, { timeout: 2 * scene.HEAL_MS, interval: 500 }).toBe('1\n2\n2\n');
  });
});
