/**
 * No service answers without a file that it has acknowledged, and no protection ends, unless a command was
 * confirmed. A script with default settings gives the commands, and colleagues deploy other files.
 */

import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, expect, it, onTestFinished, vi } from 'vitest';
import { API_HANDLERS } from '../../agent/serve/api/endpoints/index.ts';
import type { COMMANDS } from '../../cli/commands/index.ts';
import { standbySettingsOf } from '../../protocol/auction/standby/sets.ts';
import { accessRuleOf } from '../../protocol/base/formats/access.ts';
import { createRandom } from '../../protocol/base/random.ts';
import { backupPlans } from '../../protocol/views/backups/plans.ts';
import { pick } from '../../sim/run/event.ts';
import { shoal } from '../cli/run.ts';
import { endMesh, startMesh } from '../unit/commands/mesh.ts';
import { folderOf, runningOn } from '../unit/procedures/fakes/engine.ts';
import { SEEDS } from './projects.ts';

afterEach(endMesh);

/** The first value of each setting is that of the first file. The programs keep their files in /data. */
const SETTINGS = {
  tag: ['1', '2'],
  db: ['rows:/data', 'rows:/dta', 'older:/data', '/data', ''],
  files: ['/srv/files:/data', '/srv/files:/dta', '/srv/older:/data', ''],
  queue: ['slots:/data', 'slots:/dta', ''],
  standby: [{ copies: 1, failover: 'fenced' }, { copies: 1 }, undefined],
  backup: [{ keep: 7 }, { keep: 1 }, undefined],
  access: ['staff', 'public'],
} as const;
type File = { [Key in keyof typeof SETTINGS]: (typeof SETTINGS)[Key][number] };
const KEYS = Object.keys(SETTINGS) as (keyof File)[];
const SERVICES = ['db', 'files', 'queue'] as const;

function composeFile(file: File): string {
  const service = (mount: string) => ({
    image: `app:${file.tag}`,
    restart: 'always',
    volumes: mount ? [mount] : [],
    labels: { path: mount.split(':')[1] ?? '' },
  });
  const labels = { 'shoal.host': 'http://shop.test:80', 'shoal.access': file.access };
  return JSON.stringify({
    name: 's',
    services: {
      ...Object.fromEntries(SERVICES.map((name) => [name, service(file[name])])),
      web: { image: 'web', deploy: { replicas: 0, labels } },
    },
    volumes: {
      rows: { 'x-shoal': file.standby && { ...file.standby, every: '1h' } },
      older: {},
      slots: { name: 'slot{{.Task.Slot}}' },
    },
    secrets: { key: { external: true } },
    'x-shoal': file.backup && {
      backup: { to: '/mnt/backups', schedule: '0 0 1 7 *', password: 'key', ...file.backup },
    },
  });
}

/** These only read, are other names of drawn commands, or change nothing about a stack's data. */
type NotDrawn =
  | ('init' | 'join' | 'invite' | 'user' | 'network' | 'context' | 'login' | 'logout' | 'notify' | 'agent')
  | ('hosts' | 'stacks' | 'services' | 'domains' | 'ps' | 'top' | 'inspect' | 'history' | 'status' | 'alerts')
  | ('logs' | 'events' | 'why' | 'whatif' | 'dns' | 'doctor' | 'version' | 'completion' | 'console' | 'rm')
  | ('expose' | 'unexpose' | 'job' | 'image' | 'config' | 'secret' | 'forward' | 'backup' | 'clone' | 'drill')
  | `__${string}`
  /** these name what they end or overwrite, or always ask */
  | ('access' | 'domain' | 'backups' | 'restore' | 'failover' | 'exec' | 'run' | 'cp' | 'uninstall')
  | 'recover'
  /** it takes the API away, so `test/unit/commands/consent.test.ts` has it */
  | 'leave';

/** A new command does not compile until it is in one of the two lists. */
const DRAWN: Record<Exclude<keyof typeof COMMANDS, NotDrawn>, string[]> = {
  deploy: ['-d', '-d --prune'],
  compose: ['up -d', 'stop', 'start', 'down'],
  rollback: ['-d s', '-d SERVICE'],
  volume: ['use s_rows HOST', 'use /srv/files HOST', 'use slot1 HOST', 'move s_rows --to HOST'],
  host: ['drain -d HOST', 'activate HOST'],
  stop: ['-d SERVICE'],
  start: ['-d s'],
  restart: ['-d SERVICE'],
  update: ['-d --force SERVICE'],
  scale: ['-d SERVICE=0', '-d SERVICE=1'],
  service: ['rm SERVICE'],
  stack: ['rm s'],
};
const NAMES = [...Object.keys(DRAWN), ...Array(8).fill('deploy'), 'volume'] as (keyof typeof DRAWN)[];

async function openScene() {
  const { bed, dir, socket } = await startMesh(3);
  // No proxy runs, so no command may wait for one.
  const access = vi.spyOn(API_HANDLERS, 'GET /access').mockResolvedValue({ data: { locks: [] } } as never);
  onTestFinished(() => access.mockRestore());
  const machines = [...bed.machines.values()];
  const story: string[] = [];
  const acknowledged = new Map<string, string[]>();
  let marks = 0;
  async function give(line: string) {
    const ran = await shoal([...line.split(' '), '--json'], { socket, cwd: dir });
    story.push(`shoal ${line}: ${ran.code} ${ran.err.trim()}`);
    const restsAt = bed.mesh.world.now + 4_000;
    while (ran.code === 0 && bed.mesh.world.now < restsAt) await sleep(10);
    return { ...ran, needsConsent: ran.out.includes('"kind":"unconfirmed"') };
  }
  /** Each running task must have all earlier files of its service, and then acknowledges another one. */
  function visit(): void {
    for (const { docker } of machines)
      for (const { labels, volumes } of runningOn(docker)) {
        const service = labels['com.docker.swarm.service.name'] ?? '';
        const folder = labels['path'] === '/data' && volumes[0] ? folderOf(docker, volumes[0]) : null;
        const files = acknowledged.get(service) ?? [];
        const missing = files.filter((name) => folder === null || !existsSync(join(folder, name)));
        expect(missing, `${service} lacks files after\n${story.join('\n')}`).toEqual([]);
        if (folder === null) continue;
        writeFileSync(join(folder, `mark-${++marks}`), '');
        acknowledged.set(service, [...files, `mark-${marks}`]);
      }
  }
  const protections = (): string[] =>
    machines[0]!.member.loop
      .read((state) => [
        ...backupPlans(state).flatMap(({ settings }) => [
          'backup',
          ...(settings.keep?.last === 7 ? ['7'] : []),
        ]),
        ...[...state.services.values()].flatMap(({ spec }) => [
          ...(accessRuleOf(spec) ? ['access rule'] : []),
          ...[...standbySettingsOf(spec).values()].flatMap(({ isAuto }) => [
            'standby',
            isAuto ? 'failover' : [],
          ]),
        ]),
      ])
      .flat();
  /** Leaves copies from earlier days on every host. */
  function leaveOldCopies(): void {
    for (const { docker } of machines)
      for (const volume of ['s_rows', 's_older', 'slot1', '/srv/files', '/srv/older']) {
        mkdirSync(folderOf(docker, volume), { recursive: true });
        writeFileSync(join(folderOf(docker, volume), 'old'), '');
      }
  }
  return { dir, story, acknowledged, give, visit, protections, leaveOldCopies };
}

it.each(SEEDS)('no file is hidden and no protection ends without consent, with seed %i', async (seed) => {
  const random = createRandom(seed);
  const { dir, story, acknowledged, give, visit, protections, leaveOldCopies } = await openScene();
  const first = Object.fromEntries(KEYS.map((key) => [key, SETTINGS[key][0]])) as File;
  const write = (file: File): void => writeFileSync(join(dir, 'compose.yaml'), composeFile(file));
  write(first);
  writeFileSync(join(dir, 'key'), 'a long password');
  for (const line of ['secret set key key', 'access set staff --allow 10.0.0.0/8', 'deploy -d'])
    expect((await give(line)).code, story.join('\n')).toBe(0);
  const countAfterVisit = (): number => {
    visit();
    return acknowledged.size;
  };
  await expect.poll(countAfterVisit).toBe(SERVICES.length);
  expect(protections()).toHaveLength(5);
  leaveOldCopies();
  let questions = 0;
  for (let step = 0; step < 40; step++) {
    const [name, key] = [pick(random, NAMES), pick(random, KEYS)];
    const edit = { [key]: pick<unknown>(random, SETTINGS[key]) };
    const line = `${name} ${pick(random, DRAWN[name])}`
      .replace('SERVICE', `s_${pick(random, SERVICES)}`)
      .replace('HOST', pick(random, ['h1', 'h2', 'h3']));
    write({ ...first, ...edit });
    story.push(`the file has ${key}: ${JSON.stringify(edit[key])}`);
    const before = protections();
    const { code, needsConsent } = await give(line);
    const namesLoss = code === 0 && ['rm', 'down'].includes(line.split(' ')[1]!);
    questions += Number(needsConsent);
    const isConfirmed = needsConsent && pick(random, [true, false, false]);
    if (isConfirmed) expect((await give(`${line} --yes`)).needsConsent).toBe(false);
    if (isConfirmed || namesLoss) acknowledged.clear();
    else expect(protections(), story.join('\n')).toEqual(expect.arrayContaining(before));
    visit();
  }
  expect(questions).toBeGreaterThan(0);
});
