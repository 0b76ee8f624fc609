// PostgreSQL in `./data` is moved and loses its hosts, and only printed commands bring it back (rules D5,
// D20, G7).
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type BackupServer, startSftp } from '../../hosts/backup-servers.ts';
import { type Bed, ok, until } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { tell } from '../../hosts/mesh.ts';
import { prepareResticImage } from '../../hosts/restic.ts';
import { cli, HEAL_MS, mesh } from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';
import { bedDir } from '../../hosts/state.ts';
import { problemsAt } from '../data/answers.ts';
import { type Postgres, postgresFile, postgresOn } from '../data/postgres.ts';

describe.skipIf(!available().ok)('PostgreSQL in ./data', () => {
  let bed: Bed;
  let server: BackupServer;
  let db: Postgres;
  let data: string;

  const rows = () => db.sql('select string_agg(id::text, chr(32) order by id) from ledger');

  /** Returns the commands that `shoal status` prints on this host, once it has these words. */
  const printed = (index: number, words: string): Promise<string[]> =>
    until(`the status says "${words}"`, HEAL_MS, async () => {
      const { out } = await cli(bed.host(index), 'status');
      if (!out.includes(words)) return undefined;
      const advice = out.slice(out.indexOf(words), out.indexOf('see:', out.indexOf(words)));
      // Right after its loss, only the host has a problem, and that offers no command for the data.
      const commands = advice.match(/(?<=^ +(?:fix|or): +)shoal .+/gm) ?? undefined;
      if (commands) console.info(out);
      return commands;
    });

  async function paste(index: number, command = ''): Promise<string> {
    const { code, out, err } = await cli(bed.host(index), ...command.split(' ').slice(1));
    console.info(`$ ${command}\n${err}${out}`);
    expect(code).toBe(0);
    return err + out;
  }

  beforeAll(async () => {
    bed = await mesh('long-newest-data', 3, { apps: ['postgres'] });
    await prepareResticImage(bed);
    server = await startSftp(bed);
    db = postgresOn(bed);
    const project = join(bedDir(bed.name), 'pg');
    data = join(project, 'data');
    mkdirSync(project);
    const backup = { to: server.to, schedule: '@yearly', password: 'key', credentials: 'access' };
    const secrets = { key: { content: 'only for tests' }, access: { content: server.credentials } };
    const service = { volumes: ['./data:/var/lib/postgresql/data'] };
    const file = postgresFile({ service, top: { 'x-shoal': { backup }, secrets, volumes: {} } });
    writeFileSync(join(project, 'compose.yaml'), file);
    // Otherwise all hosts would see the same `./data`.
    for (const { index, dir } of bed.hosts())
      ok(await bed.exec(index, ['sh', '-ec', `mkdir ${dir}/pg; mount --bind ${dir}/pg ${project}`]));
    await tell(bed.host(1), 'deploy', '-f', join(project, 'compose.yaml'), '--timeout', '3m', 'pg');
    await db.prepare();
  });
  afterAll(async () => {
    await server?.close();
    await bed?.down();
  });

  it('comes back with the newest data that a live host has, and a later loss of writes is told', async () => {
    await db.sql('insert into ledger values (1)');
    await tell(bed.host(1), 'backups', 'run', 'pg');
    await db.sql('insert into ledger values (2)');
    await tell(bed.host(1), 'volume', 'move', data, '--to', 'h2');
    await db.sql('insert into ledger values (3)');
    await bed.kill(2);

    const [first] = await printed(3, 'wait for it, and lose nothing');
    expect(first).toBe('shoal recover pg');
    await paste(3, `${first} --yes`);
    expect([await db.place(), await rows()]).toEqual([1, '1 2']);
    await db.check();

    // Now the backup is the newest data, and the host is only cut off.
    await db.sql('insert into ledger values (4)');
    await tell(bed.host(1), 'backups', 'run', 'pg');
    await bed.partition([[1], [3]]);
    const [restore] = await printed(3, 'bring h1 back');
    expect(await paste(3, `${restore} --yes`)).toContain('make sure that h1 is off');
    const [old] = (await running(bed, db.service)).filter(({ host }) => host === 1);
    ok(await bed.docker(1, 'exec', old!.id, 'psql', '-U', 'postgres', '-c', 'insert into ledger values (5)'));
    await bed.healAll();

    const [, back] = await printed(3, `${data} is missing the writes on h1`);
    expect([await db.place(), await rows()]).toEqual([3, '1 2 4']);
    await paste(3, `${back} --yes`);
    await expect.poll(db.place, { timeout: HEAL_MS }).toBe(1);
    expect(await rows()).toBe('1 2 4 5');
    expect(await problemsAt(bed.host(3), 'lost-writes')).toEqual([]);
  });
});
