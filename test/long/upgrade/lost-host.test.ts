// Hosts die in the middle of an upgrade from release 0.8 (rule K6). Each test goes on where the last has
// ended.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type BackupServer, startS3 } from '../../hosts/backup-servers.ts';
import { type Bed, BUSYBOX_IMAGE, prepareImages, raiseBed, until } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { tell } from '../../hosts/mesh.ts';
import { api, deploy, freeName, HEAL_MS } from '../../hosts/scenario.ts';
import { failureOf, problemsAt } from '../data/answers.ts';
import { postgresOn } from '../data/postgres.ts';
import { standbyFile, untilCopied } from '../data/standby.ts';
import { formReleasedMesh, prepareRelease, prepareResticImages, upgradeHost } from './released.ts';

const ready = await prepareRelease();
if (!ready.ok) console.warn(`left out: lost hosts during an upgrade, because ${ready.why}`);

const WAIT = { timeout: HEAL_MS, interval: 500 };

/** A stack whose volume has a backup, and no standby. Its task runs where the label `notes` is. */
const notesFile = ({ to, credentials }: BackupServer, version: number): string =>
  JSON.stringify({
    services: {
      app: {
        image: BUSYBOX_IMAGE,
        command: ['sleep', '9999'],
        init: true,
        environment: { VERSION: version },
        volumes: ['data:/data'],
        deploy: { placement: { constraints: ['node.labels.notes == yes'] } },
      },
    },
    volumes: { data: {} },
    secrets: { key: { content: 'only for tests' }, access: { content: credentials } },
    'x-shoal': { backup: { to, schedule: '0 0 29 2 *', password: 'key', credentials: 'access' } },
  });

describe.skipIf(!ready.ok)('three hosts of 0.8 in the middle of an upgrade', () => {
  let bed: Bed;
  let store: BackupServer;
  /** the host with the database and the notes, which dies before its turn */
  let lost: number;
  /** the host with the database's standby, which is upgraded first */
  let heir: number;

  const pg = () => postgresOn(bed);
  const inNotes = (script: string) => tell(bed.host(heir), 'exec', 'notes_app', 'sh', '-c', script);
  const paste = (command: string) => tell(bed.host(heir), ...command.split(' ').slice(1));

  /** Waits until the standby has all rows, and would take over by itself. */
  async function untilFenced(): Promise<void> {
    await untilCopied(bed, heir, Date.now());
    const prediction = async (): Promise<string> => {
      const { data } = await api(bed.host(heir)).call('POST /whatif', { body: { lose: [`h${lost}`] } });
      return data.cases[0]?.tasks.map(({ why }) => why).join('\n') ?? '';
    };
    await expect.poll(prediction, WAIT).toContain('failover would happen');
  }

  beforeAll(async () => {
    bed = await raiseBed({ name: freeName('upgrade-lost'), hosts: 3, apps: ['postgres'] });
    store = await startS3(bed);
    await Promise.all([formReleasedMesh(bed), prepareImages(bed), prepareResticImages(bed)]);
    lost = await pg().deploy(standbyFile({ failover: 'fenced', after: '10s', every: '2s' }));
    heir = (await untilCopied(bed, lost, Date.now())).standbyHost;
    await tell(bed.host(heir), 'host', 'label', `h${lost}`, 'notes=yes');
    await deploy(bed, heir, 'notes', notesFile(store, 1));
    await tell(bed.host(heir), 'host', 'label', `h${heir}`, 'notes=yes');
    await inNotes('echo a note > /data/notes');
    await tell(bed.host(heir), 'backups', 'run', 'notes');
  });

  afterAll(async () => {
    await store?.close();
    await bed?.down();
  });

  it('fail over by themselves when a fenced primary dies, with one survivor of each release', async () => {
    await upgradeHost(bed, heir);
    await pg().sql('insert into ledger values (1)');
    await untilFenced();
    await bed.kill(lost);
    expect(await pg().place()).toBe(heir);
    await pg().sql('insert into ledger values (2)');
    expect(await pg().sql('select id from ledger order by id')).toBe('1\n2');
    await pg().check();
  });

  it("restore the dead host's volume on an upgraded host, by the command that they advise", async () => {
    await upgradeHost(bed, 6 - lost - heir);
    const restore = await until('a problem advises the restore', HEAL_MS, async () => {
      const problems = await problemsAt(bed.host(heir), 'waits-for-data');
      const commands = problems.flatMap(({ fixes = [] }) => fixes.map(({ command }) => command));
      return commands.find((command) => command?.startsWith('shoal recover'));
    });
    await paste(`${restore} --yes`);
    await expect.poll(() => running(bed, 'notes_app'), WAIT).toMatchObject([{ host: heir }]);
    await expect.poll(() => inNotes('cat /data/notes'), WAIT).toBe('a note');
  });

  it('refuse a deploy with the host and the fix, and take it after that fix', async () => {
    const { code, message } = await failureOf(bed.host(heir), 'update', 'notes_app', '--env', 'VERSION=2');
    expect({ code, message }).toEqual({ code: 'NOT_ALLOWED', message: expect.stringContaining(`h${lost} `) });
    const deployNext = () => deploy(bed, heir, 'notes', notesFile(store, 2));
    await expect(deployNext()).rejects.toThrow(message);
    await paste(/`(shoal [^`]+)`/.exec(message)?.[1] ?? '');
    await deployNext();
    expect(await inNotes('echo $VERSION; cat /data/notes')).toBe('2\na note');
    expect(await pg().sql('select count(*) from ledger')).toBe('2');
  });
});
