// A Compose project is replaced while things go wrong. Either the stack runs on its data, or the project runs
// as before.
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { type Bed, BUSYBOX_IMAGE, ok } from '../../hosts/bed.ts';
import { compose, composeAvailable, projectOf } from '../../hosts/compose.ts';
import { containersOf, running } from '../../hosts/containers.ts';
import { tell } from '../../hosts/mesh.ts';
import { restore } from '../../hosts/restore.ts';
import { cli, HEAL_MS, mesh, servicesAt, tasksAt } from '../../hosts/scenario.ts';
import { failureOf } from '../data/answers.ts';

const ready = await composeAvailable();

/** The database takes a moment to stop, and notes each start and end in its journal. */
const WRITER =
  "trap 'sleep 1; echo end >> /data/journal; exit' TERM; echo start >> /data/journal; sleep 1d & wait";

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

const POLL = { timeout: HEAL_MS, interval: 500 };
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
      refusal: (index: number, ...flags: string[]) => failureOf(bed.host(index), ...args, ...flags),
      async expectCompose(...journals: string[]) {
        await expect
          .poll(states, POLL)
          .toEqual([`${name}-db-1 runs always`, `${name}-front-1 runs on-failure:3`]);
        await expect.poll(() => journalIn(`${name}-db-1`), POLL).toBeOneOf(journals);
        await expect.poll(page).toBe('hello\n');
        expect(await servicesAt(bed.host(2))).toEqual([]);
        expect((await containersOf(bed)).filter(({ running, task }) => running && task !== '')).toEqual([]);
      },
      async expectStack(journal = 'start end start') {
        await expect.poll(journalOfTask, POLL).toBe(journal);
        await expect.poll(page).toBe('hello\n');
        expect(await states()).toEqual([`${name}-db-1 stopped no`, `${name}-front-1 stopped no`]);
      },
    };
  }

  it('stops nothing in a dry run, for a missing image, or for other data; then replaces from h1', async () => {
    const project = await upOnH2('far');
    expect((await cli(bed.host(1), 'deploy', '-f', project.file, '--dry-run')).out).toContain(
      '--replace-compose',
    );
    const dry = JSON.parse((await project.replace(1, '--dry-run', '--json')).out);
    expect(dry.replaced).toMatchObject({ host: 'h2', stopped: ['far-front-1', 'far-db-1'] });
    expect(dry.data.flatMap(({ notes = [] }) => notes).join()).not.toContain('far-db-1');
    project.write({ image: 'shoal/missing:test\n    pull_policy: never' });
    expect((await project.refusal(1)).message).toContain('shoal/missing:test');
    project.write({ volume: 'other:/data' });
    expect((await project.refusal(1)).message).toContain('far_other');
    await project.expectCompose('start');

    project.write({});
    const { code, out, err } = await project.replace(1, '--json');
    expect(code, err).toBe(0);
    expect(JSON.parse(out)).toMatchObject({ converged: true, replaced: { host: 'h2' } });
    await project.expectStack();
    expect((await project.refusal(1)).code).toBe('NOT_RUNNING');
    await project.expectStack();
  });

  it('ends a stack that fails before the old containers start, and keeps an anonymous volume through that and a good replacement', async () => {
    const project = await upOnH2('unnamed', { volume: '/data' });
    project.write(FAILS);
    expect((await project.refusal(1, '--timeout', '15s')).message).toContain('unnamed_front');
    await project.expectCompose('start end start end start');
    project.write({});
    const { code, out, err } = await project.replace(1, '--json');
    expect(code, err).toBe(0);
    expect(JSON.parse(out).replaced.unnamed).toMatchObject([{ task: 'unnamed_db.1', path: '/data' }]);
    await project.expectStack(`${'start end '.repeat(3)}start`);
    await compose(bed, 2, dirname(project.file), 'down');
    await tell(bed.host(1), 'update', '--force', 'unnamed_db');
    await expect.poll(project.journalOfTask, POLL).toBe(`${'start end '.repeat(4)}start`);
  });

  it('takes over a volume that only the image declares, and lets the operator go back to Compose', async () => {
    const build = `printf 'FROM ${BUSYBOX_IMAGE}\\nVOLUME /data\\n' | docker build --tag declares -`;
    ok(await bed.exec(2, ['sh', '-c', build]));
    const project = await upOnH2('declared', { dbImage: 'declares', volume: 'other:/other' });
    project.write({ dbImage: BUSYBOX_IMAGE });
    expect(await project.refusal(1)).toMatchObject({
      code: 'BAD_SPEC',
      message: expect.stringContaining('/data'),
    });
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
    await tell(bed.host(2), 'deploy', '-f', project.file, '--detach');
    const messages = async () => (await tasksAt(bed.host(2))).map(({ message }) => message).join();
    await expect.poll(messages, POLL).toContain('waits-db-1');
    const { code, err } = await project.replace(2);
    expect(code, err).toBe(0);
    await project.expectStack();
  });

  it('goes on when the command is killed, and comes back when its host loses power and the tasks fail', async () => {
    const project = await upOnH2('power');
    project.write(FAILS);
    const script =
      'shoal "$@" & until [ "$(docker inspect -f {{.State.Running}} power-front-1)" = false ]; do sleep 0.3; done; kill -9 $!';
    ok(await bed.exec(2, ['sh', '-c', script, 'sh', ...project.args, '--timeout', '20s']));
    expect((await project.refusal(2)).code).toBeOneOf(['BUSY', 'NOT_RUNNING']);
    await expect.poll(project.journalOfTask, POLL).toBe('start end start');
    await bed.kill(2);
    await bed.raise(2);
    // The replacement may be given up before the task has started again.
    await project.expectCompose('start end start start end start', 'start end start start');
  });
});
