// A Compose project is replaced while things go wrong. Either the stack runs on its data, or the project runs as before.
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { type Bed, BUSYBOX_IMAGE, ok, until } from '../../hosts/bed.ts';
import { compose, composeAvailable, projectOf } from '../../hosts/compose.ts';
import { containersOf, running } from '../../hosts/containers.ts';
import { restore } from '../../hosts/restore.ts';
import { cli, HEAL_MS, mesh, servicesAt } from '../../hosts/scenario.ts';

const ready = await composeAvailable();

/** The database takes some seconds to stop, and notes each start and end in its journal. */
const WRITER =
  "trap 'sleep 3; echo end >> /data/journal; exit' TERM; echo start >> /data/journal; while :; do sleep 0.1; done";

interface Variant {
  volume?: string;
  dbImage?: string;
  image?: string;
  front?: string;
}

const fileOf = (name: string, port: number, variant: Variant = {}): string => {
  const {
    volume = 'data:/data',
    image = BUSYBOX_IMAGE,
    front = 'echo hello > /tmp/index.html; exec httpd -f -h /tmp',
  } = variant;
  return `
name: ${name}
services:
  db:
    image: ${variant.dbImage ?? BUSYBOX_IMAGE}
    command: [sh, -c, "${WRITER}"]
    restart: always
    volumes: ["${volume}"]
  front:
    image: ${image}
    command: [sh, -c, "${front}"]
    restart: on-failure:3
    stop_grace_period: 1s
    ports: ["${port}:80"]
    depends_on: [db]
volumes: { data: {}, other: {} }
`;
};

const FAILS: Variant = { front: 'sleep 1; echo no such setting; exit 3' };

describe.skipIf(!ready.ok)('the replacement of a Compose project on h2', () => {
  let bed: Bed;
  let port = 8100;

  beforeAll(async () => {
    // The default watch, which the task that fails does not outlast.
    vi.stubEnv('SHOAL_MONITOR', '');
    bed = await mesh('e2e-replace', 2);
  });
  afterEach(() => restore(bed));
  afterAll(() => bed?.down());

  async function upOnH2(name: string, first: Variant = {}) {
    port += 1;
    const folder = join(bed.host(2).dir, name);
    const file = join(folder, 'compose.yml');
    mkdirSync(folder);
    const write = (variant: Variant): void =>
      writeFileSync(file, fileOf(name, port, { ...first, ...variant }));
    write({});
    await compose(bed, 2, folder, 'up', '--detach');
    const args = ['deploy', '-f', file, '--replace-compose'];
    const states = async () =>
      Object.entries(await projectOf(bed, 2, name))
        .map(([container, { running, policy }]) => `${container} ${running ? 'runs' : 'stopped'} ${policy}`)
        .sort();
    const journalIn = async (container: string) =>
      (await bed.docker(2, 'exec', container, 'cat', '/data/journal')).stdout.trim().replaceAll('\n', ' ');
    const journalOfTask = async () => journalIn((await running(bed, `${name}_db`))[0]?.id ?? 'none');
    const page = () =>
      fetch(`http://${bed.host(2).address}:${port}`, { signal: AbortSignal.timeout(2_000) }).then(
        (got) => got.text(),
        String,
      );
    return {
      ...{ file, args, write, journalOfTask },
      replace: (index: number, ...flags: string[]) => cli(bed.host(index), ...args, ...flags),
      untilDbStops: () =>
        until('front has stopped', HEAL_MS, async () => (await states())[1]?.includes('stopped')),
      async expectCompose(...journals: string[]) {
        await expect.poll(states).toEqual([`${name}-db-1 runs always`, `${name}-front-1 runs on-failure:3`]);
        await expect.poll(() => journalIn(`${name}-db-1`)).toBeOneOf(journals);
        await expect.poll(page).toBe('hello\n');
        expect(await servicesAt(bed.host(2))).toEqual([]);
        expect((await containersOf(bed)).filter(({ running, task }) => running && task !== '')).toEqual([]);
      },
      async expectStack(journal = 'start end start') {
        await expect.poll(journalOfTask).toBe(journal);
        await expect.poll(page).toBe('hello\n');
        expect(await states()).toEqual([`${name}-db-1 stopped no`, `${name}-front-1 stopped no`]);
      },
    };
  }

  it('says so if there is no such project', async () => {
    const file = join(bed.host(1).dir, 'none.yml');
    writeFileSync(file, fileOf('none', port));
    const { code, err } = await cli(bed.host(1), 'deploy', '-f', file, '--replace-compose');
    expect([code, err]).toEqual([1, expect.stringContaining('no host runs a Compose project none')]);
    expect(await servicesAt(bed.host(1))).toEqual([]);
  });

  it('stops nothing in a dry run, for a missing image, or for other data; then replaces from h1', async () => {
    const project = await upOnH2('far');
    expect((await cli(bed.host(1), 'deploy', '-f', project.file, '--dry-run')).out).toContain(
      '--replace-compose',
    );
    const dry = await project.replace(1, '--dry-run');
    expect(dry.out).toContain('far on h2 would stop, in this order:\n  far-front-1\n  far-db-1\n');
    expect(dry.out).not.toContain('waits');
    project.write({ image: 'shoal/missing:test\n    pull_policy: never' });
    expect((await project.replace(1)).err).toContain(
      'did not get image shoal/missing:test, so nothing was stopped',
    );
    project.write({ volume: 'other:/data' });
    expect((await project.replace(1)).err).toContain('in far_data, but far_db would start on far_other');
    await project.expectCompose('start');

    project.write({});
    const { code, out, err } = await project.replace(1, '--json');
    expect(code, err).toBe(0);
    expect(JSON.parse(out)).toMatchObject({ converged: true, replaced: { host: 'h2' } });
    await project.expectStack();
    expect((await project.replace(1)).err).toContain('is stopped');
    await project.expectStack();
  });

  it('ends the stack if it fails, and only then starts the old containers with their policies', async () => {
    const project = await upOnH2('fails');
    project.write(FAILS);
    const { code, err } = await project.replace(1, '--timeout', '15s');
    expect([code, err]).toEqual([1, expect.stringMatching(/was not replaced: .*fails_front.*runs again/)]);
    await project.expectCompose('start end start end start');
  });

  it('keeps an unnamed volume through a failed replacement, a good one, and the removal of the old containers', async () => {
    const project = await upOnH2('unnamed', { volume: '/data' });
    project.write(FAILS);
    expect((await project.replace(1, '--timeout', '15s')).code).toBe(1);
    await project.expectCompose('start end start end start');
    project.write({});
    const { code, out, err } = await project.replace(1);
    expect(code, err).toBe(0);
    expect(out).toContain('unnamed_db.1 has taken over the unnamed volume');
    await project.expectStack(`${'start end '.repeat(3)}start`);
    await compose(bed, 2, dirname(project.file), 'down');
    ok(await bed.shoal(1, 'update', '--force', 'unnamed_db'));
    await expect.poll(project.journalOfTask).toBe(`${'start end '.repeat(4)}start`);
  });

  it('takes over a volume that only the image declares, and lets the operator go back to Compose', async () => {
    const build = `printf 'FROM ${BUSYBOX_IMAGE}\\nVOLUME /data\\n' | docker build --tag declares -`;
    ok(await bed.exec(2, ['sh', '-c', build]));
    const project = await upOnH2('declared', { dbImage: 'declares', volume: 'other:/other' });
    project.write({ dbImage: BUSYBOX_IMAGE });
    expect((await project.replace(1)).err).toContain('which its image does not declare');
    project.write({});
    const { code, err } = await project.replace(1);
    expect(code, err).toBe(0);
    await project.expectStack();
    await restore(bed);
    await compose(bed, 2, dirname(project.file), 'up', '--detach', '--force-recreate');
    await project.expectCompose('start end start end start');
  });

  it('takes over after a plain deploy, whose task waits', async () => {
    const project = await upOnH2('waits');
    ok(await bed.shoal(2, 'deploy', '-f', project.file, '--detach'));
    await expect.poll(async () => (await cli(bed.host(2), 'ps')).out).toContain('waits for container');
    const { code, err } = await project.replace(2);
    expect(code, err).toBe(0);
    await project.expectStack();
  });

  it('comes back when the command is killed and the tasks fail', async () => {
    const project = await upOnH2('killed');
    project.write(FAILS);
    const script =
      'shoal "$@" & until [ "$(docker inspect -f {{.State.Running}} killed-front-1)" = false ]; do sleep 0.1; done; kill -9 $!';
    ok(await bed.exec(2, ['sh', '-c', script, 'sh', ...project.args, '--timeout', '15s']));
    expect((await project.replace(2)).err).toMatch(/being replaced already|is stopped/);
    await project.expectCompose('start end start end start');
  });

  it('comes back when the agent is killed while the containers stop', async () => {
    const project = await upOnH2('early');
    const replacing = project.replace(1);
    await project.untilDbStops();
    await bed.stopAgent(2, 'SIGKILL');
    await bed.startAgent(2);
    expect((await replacing).code).toBe(1);
    await project.expectCompose('start end start');
  });

  it('goes on when the agent is killed after the deploy, and still comes back if the tasks fail', async () => {
    const project = await upOnH2('late');
    project.write(FAILS);
    expect((await project.replace(2, '--detach', '--timeout', '15s')).code).toBe(0);
    await until('the task runs', HEAL_MS, async () => (await running(bed, 'late_db')).length > 0);
    await bed.stopAgent(2, 'SIGKILL');
    await bed.startAgent(2);
    await project.expectCompose('start end start end start');
  });

  it('comes back when its host loses power after the deploy, and the tasks fail', async () => {
    const project = await upOnH2('power');
    project.write(FAILS);
    expect((await project.replace(1, '--detach', '--timeout', '20s')).code).toBe(0);
    await expect.poll(project.journalOfTask).toBe('start end start');
    await bed.kill(2);
    await bed.raise(2);
    // The replacement may be given up before the task has started again.
    await project.expectCompose('start end start start end start', 'start end start start');
  });
});
