/**
 * Every failover is told with the writes that it gave up, and a person accepts that or goes back (rules F9,
 * F10).
 */

import { describe, expect, it } from 'vitest';
import { splitSyncWarnings } from '../../../protocol/auction/standby/together.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { describeVolumeCopy } from '../../../protocol/base/words/volume-info.ts';
import { dryRunDeploy } from '../../../protocol/control/commands/dry-run.ts';
import { recordSetAside } from '../../../protocol/model/volumes/aside.ts';
import { ownCopy } from '../../../protocol/model/volumes/home.ts';
import { volumeInfo } from '../../../protocol/views/queries/volumes.ts';
import { running } from '../../../sim/engine/engine.ts';
import { hasAll, writesIn } from '../../../sim/engine/writes.ts';
import { cutPower, type Host } from '../../../sim/machine/host.ts';
import { commandOk, heal, runFor, runUntilTrue, split, stateOf } from '../../../sim/mesh/mesh.ts';
import { withStandbys } from '../../../sim/workload/standbys.ts';
import { readyMesh } from '../mesh/scenario.ts';
import { AUTO, asideOn, FENCED, problemsAt, story, writerNames } from './story.ts';

const told = (host: Host) => problemsAt(host, 'taken-over', 'set-aside');
const spanIn = (text = ''): number[] => (text.match(/\d{4}-\S+ \S+ UTC/g) ?? []).map(Date.parse);

function partitioned(given: typeof AUTO) {
  const it = story(3, given);
  const { mesh, primary, standbyHost, other } = it;
  const [cutAt, copiedAt] = [stateOf(primary).wall, standbyHost.engine.standbys.get('data')!.copy.takenAt];
  split(mesh, [primary], [standbyHost, other]);
  runFor(mesh, 70_000);
  const first = told(other);
  heal(mesh);
  runFor(mesh, 20_000);
  return { ...it, cutAt, copiedAt, first, aside: asideOn(primary)[0]! };
}

it.each([
  ['stopped', AUTO, 70_000, 80_000],
  ['froze', FENCED, 10_000, 18_000],
])('the span ends when the former primary was lost, and then when its task %s', (_, given, least, most) => {
  const { other, primary, cutAt, copiedAt, first, aside } = partitioned(given);
  expect(first).toMatchObject([
    { kind: 'taken-over', text: expect.stringContaining(`from ${primary.name}`) },
  ]);
  expect(spanIn(first[0]?.text)[1]! - cutAt).toBeLessThan(10_000);
  expect(told(other)).toMatchObject([
    { key: first[0]?.key, kind: 'set-aside', cause: expect.stringContaining(aside) },
  ]);
  const [since = 0, until = 0] = spanIn(told(other)[0]?.text);
  expect(Math.abs(copiedAt - since)).toBeLessThan(3_000);
  expect([until - cutAt > least, until - cutAt < most]).toEqual([true, true]);
  const info = volumeInfo(stateOf(other), aside);
  expect(describeVolumeCopy(info, info.copies[0]!)).toMatch(
    /^set aside: data as it was on its previous primary, as of \d/,
  );
});

it('an alert tells of writes that the former primary finds only after it has named its set-aside data', () => {
  const { mesh, other, primary, aside } = partitioned(FENCED);
  const value = { kind: 'webhook', url: 'https://ops.test' };
  commandOk(mesh, other, { command: 'putObject', type: 'target', name: 'ops', value });
  runFor(mesh, 15_000);
  const first = ownCopy(stateOf(primary), aside)!.aside!;
  recordSetAside(stateOf(primary), aside, { ...first, at: first.at + 5_000 });
  runFor(mesh, 15_000);
  const items = mesh.world.outside.received.flatMap(({ message }) => message.items);
  const ends = items
    .filter(({ text }) => text.includes('has failed over'))
    .map(({ text }) => spanIn(text)[1]!);
  expect(ends.at(-1)).toBeGreaterThanOrEqual(first.at + 5_000);
});

it('the problem ends when a person accepts or deletes the data', () => {
  const { mesh, other, primary, aside } = partitioned(AUTO);
  commandOk(mesh, other, { command: 'acceptTakeover', volume: aside });
  expect(problemsAt(other, 'set-aside')).toMatchObject([
    { cause: expect.stringMatching(/ in logs-aside-[\d-]+$/) },
  ]);
  commandOk(mesh, primary, { command: 'volumeGone', volume: asideOn(primary)[1]! });
  runFor(mesh, 2_000);
  expect(problemsAt(other, 'set-aside', 'taken-over')).toEqual([]);
});

it('the removal of the former primary advises no restore of its set-aside data', () => {
  const { mesh, other, primary, aside } = partitioned(AUTO);
  cutPower(primary);
  runFor(mesh, 20_000);
  const said = JSON.stringify(commandOk(mesh, other, { command: 'removeHost', host: primary.name }).result);
  expect(said).toContain(`${aside} stays on ${primary.name}`);
  expect(said).not.toContain('volume restore');
});

it('one command goes back to all volumes of the former primary, and sets the present data aside', () => {
  const { mesh, other, primary, standbyHost, aside } = partitioned(FENCED);
  const [former, present] = [writesIn(primary.engine, aside), writesIn(standbyHost.engine, 'data')];
  commandOk(mesh, other, { command: 'revertVolume', volume: aside, confirm: 'all' });
  runFor(mesh, 30_000);
  expect(writerNames(mesh)).toEqual([primary.name]);
  expect(hasAll(writesIn(primary.engine, 'data'), former)).toBe(true);
  expect(primary.engine.volumes.has(aside)).toBe(false);
  expect(hasAll(writesIn(standbyHost.engine, asideOn(standbyHost)[0]!), present)).toBe(true);
  expect(told(other)).toEqual([]);
});

it('a standby host looks at its images before a failover, and at once when it has lost a standby', () => {
  const { mesh, primary, standbyHost } = story(3, AUTO);
  standbyHost.engine.images.clear();
  standbyHost.engine.standbys.clear();
  commandOk(mesh, standbyHost, { command: 'standbyHeld', copies: [] });
  runFor(mesh, 5_000);
  expect(standbyHost.engine.images).toContain('web:1');
  standbyHost.engine.images.clear();
  standbyHost.engine.trouble.registryDown = true;
  cutPower(primary);
  runFor(mesh, 30_000);
  expect(standbyHost.engine.installs.size).toBe(0);
});

describe('the volumes of a stack', () => {
  function service(name: string, constraints: string[], everyMs = 2_000): ServiceSpec {
    const spec = withStandbys(`shop_${name}`, [name], { ...AUTO, everyMs }, { image: `${name}:1` });
    return { ...spec, TaskTemplate: { ...spec.TaskTemplate, Placement: { Constraints: constraints } } };
  }
  const deployOf = (...services: ServiceSpec[]) => ({ command: 'deploy', stack: 'shop', services }) as const;
  const ON_H1 = ['node.hostname==h1'];

  function shop(db: string[] = [], uploads: string[] = []) {
    const mesh = readyMesh(5);
    const primary = mesh.hosts[0]!;
    commandOk(mesh, primary, deployOf(service('db', ON_H1), service('uploads', ON_H1)));
    runFor(mesh, 5_000);
    commandOk(mesh, primary, deployOf(service('db', db), service('uploads', uploads)));
    runFor(mesh, 20_000);
    const copies = () =>
      ['db', 'uploads'].map((volume) =>
        mesh.hosts.flatMap(({ name, engine }) =>
          engine.standbys.has(volume) ? `${name} ${engine.standbys.get(volume)?.copy.takenAt}` : [],
        ),
      );
    return {
      mesh,
      primary,
      copies,
      notes: () => splitSyncWarnings(stateOf(primary), 'shop').map(({ text }) => text),
    };
  }

  it('share their pause and their standby host, and fail over together', () => {
    const { mesh, primary, copies, notes } = shop();
    const [db, uploads] = copies();
    expect([db?.length, uploads, notes()]).toEqual([1, db, []]);
    cutPower(primary);
    const standbyHost = mesh.hosts.find(({ engine }) => engine.standbys.has('db'))!;
    runFor(mesh, 8_000);
    commandOk(mesh, standbyHost, { command: 'takeOver', volume: 'db', host: standbyHost.name });
    runUntilTrue(mesh, 5_000, () => running(standbyHost.engine).length === 2);
  });

  it('stay apart if no host suits both, and lose no standby when they are joined later', () => {
    const not = (...hosts: string[]) => hosts.map((host) => `node.hostname!=${host}`);
    const { mesh, primary, copies, notes } = shop(not('h2', 'h3'), not('h4', 'h5'));
    expect(notes()).toEqual([
      expect.stringMatching(
        /^db and uploads would fail over to different points in time, since no other host meets/,
      ),
    ]);
    commandOk(mesh, primary, deployOf(service('db', []), service('uploads', [])));
    for (let ms = 0; ms < 20_000; ms += 200) {
      runFor(mesh, 200);
      expect(copies().map(({ length }) => length > 0)).toEqual([true, true]);
    }
    expect(copies()[0]).toEqual(copies()[1]);
  });

  it('wait together if the standby host lacks the image of one', () => {
    const { mesh, primary } = shop();
    const { engine } = mesh.hosts.find((host) => host.engine.standbys.has('db'))!;
    engine.images.delete('db:1');
    engine.trouble.registryDown = true;
    cutPower(primary);
    runFor(mesh, 30_000);
    expect(engine.installs.size).toBe(0);
  });

  it('go apart if their joint pause is too long', () => {
    const { mesh, primary, notes } = shop();
    commandOk(mesh, primary, {
      command: 'standbySent',
      volumes: ['db', 'uploads'],
      error: 'too long',
      isTooLong: true,
    });
    runFor(mesh, 3_000);
    expect(stateOf(primary).standbys.sends?.map(({ volumes }) => volumes)).toEqual([['db'], ['uploads']]);
    expect(notes()).toEqual([expect.stringContaining('pausing them together')]);
  });

  it('get the move that would join them from the deploy', () => {
    const planned = dryRunDeploy(
      stateOf(readyMesh(2).hosts[0]!),
      deployOf(service('db', ON_H1), service('uploads', ['node.hostname==h2'])),
    );
    expect(JSON.stringify(planned)).toContain('`shoal volume move uploads --to h1`');
  });
});
