/** A mesh in which files are deployed, while the promises to its clients are checked twice a second. */

import { expect } from 'vitest';
import type { Host } from '../../../sim/machine/host.ts';
import { alive, type Mesh, runFor } from '../../../sim/mesh/mesh.ts';
import { dataOf, isNeighbour, openAddresses, tasksAround } from './clients.ts';
import { hasPrivateName, imageOf, isPrivate, openedBy, type StackFile } from './files.ts';
import { deployFile, type Ended, LOOK_EVERY_MS, meshFor } from './operator.ts';
import { brokenPromises, type Promised } from './promises.ts';
import { snapshotOf } from './snapshot.ts';

export interface Story {
  readonly mesh: Mesh;
  readonly promised: Promised;
  /** what has happened so far, for the message of a failure */
  readonly steps: string[];
}

/** Time for rows to reach all hosts. */
const SPREAD_MS = 1_500;
/** Time for an update or a rollback to end, and for the old containers to go. */
const SETTLE_MS = 30_000;

export function beginStory(mesh: Mesh): Story {
  const gaps = {
    hasWebGap: false,
    hasReachGap: false,
    isShaken: false,
    isSpread: false,
    keepsRule: false,
  };
  return { mesh, promised: { files: [], addresses: [], data: null, databaseHost: null, ...gaps }, steps: [] };
}

const seconds = ({ world }: Mesh): string => `${(world.now / 1000).toFixed(1)} s`;

export function note({ mesh, steps }: Story, step: string): void {
  steps.push(`${seconds(mesh)} ${step}`);
}

export const toldSoFar = ({ mesh, steps }: Story): string => [...steps, seconds(mesh)].join('\n');

export function pass(story: Story, ms: number): void {
  for (let passedMs = 0; passedMs < ms; passedMs += LOOK_EVERY_MS) {
    runFor(story.mesh, LOOK_EVERY_MS);
    // The routes are read from the state, which is ahead of the kernel until its write has ended.
    while (alive(story.mesh).some(({ disk }) => disk.underWay.size > 0)) runFor(story.mesh, 1);
    const broken = brokenPromises(story.mesh, story.promised);
    if (broken.length > 0) throw new Error(`${broken.join('; ')}\n${toldSoFar(story)}`);
  }
}

/** Waits until tasks that stop first have been replaced. From then on every promise holds again. */
export function settle(story: Story): void {
  pass(story, SETTLE_MS);
  Object.assign(story.promised, { hasWebGap: false, hasReachGap: false });
  pass(story, 2_000);
}

const stopsFirst = ({ volume, update }: StackFile): boolean =>
  volume !== null || update.Order === 'stop-first';

/** A service that must stop first is removed before its successor starts (rule C91). */
export const prunesAtOnce = (working: StackFile, file: StackFile): boolean =>
  working.front === 'web' && file.front === 'app' && working.volume !== null;

/** Notes the gaps that a change among the present files asks for. A database restarts for a new password. */
export function allowGaps({ promised }: Story): void {
  const { files } = promised;
  promised.hasWebGap = files.some(stopsFirst);
  promised.hasReachGap = new Set(files.map(({ password }) => password)).size > 1;
}

/**
 * Notes a file that is about to be deployed. If it works, it may close the addresses that it does not name.
 */
export function announce(story: Story, file: StackFile, willWork: boolean): void {
  const { promised } = story;
  const opened = openedBy(file);
  promised.files.push(file);
  promised.isSpread = false;
  // A port would lead round the access rule, so it closes at once.
  const closes = (address: string): boolean => willWork || (isPrivate(file) && address.startsWith('port'));
  promised.addresses = promised.addresses.filter((address) => opened.has(address) || !closes(address));
  if (promised.files[0] && prunesAtOnce(promised.files[0], file)) promised.addresses = [];
  allowGaps(story);
  if (!willWork && promised.hasWebGap) giveUpIfContinued(story);
}

/** `failure_action: continue` asks for the new version whatever happens, so no old task starts again. */
export function giveUpIfContinued({ promised }: Story): void {
  const [, ...later] = promised.files;
  if (later.some(({ update }) => update.FailureAction === 'continue')) promised.addresses = [];
}

/** `eachLook` gets the time since the first request. */
export function deploy(story: Story, host: Host, file: StackFile, eachLook?: (ms: number) => void): Ended {
  const { mesh, promised } = story;
  const from = mesh.world.now;
  note(story, `${host.name} deploys ${imageOf(file)}`);
  const ended = deployFile(mesh, host, file, (ms) => {
    pass(story, ms);
    promised.isSpread = !promised.isShaken && mesh.world.now - from >= SPREAD_MS;
    eachLook?.(mesh.world.now - from);
  });
  const late = ended.standings.filter(({ isDone }) => !isDone);
  const why = late.map(({ name, progress }) => `${name}: ${progress}`).join('; ');
  note(story, ended.isGood ? 'the deploy ends with 0' : `the deploy ends with 1 (${why})`);
  return ended;
}

/**
 * Makes this the last file that has worked: from now on only its addresses are open, and all of them answer.
 */
export function adopt(story: Story, file: StackFile): void {
  const { mesh, promised } = story;
  const host = alive(mesh)[0]!;
  const serving = openAddresses(mesh, host).flatMap(({ targets }) =>
    targets.flatMap(({ task }) => (task && !isNeighbour(task) ? task : [])),
  );
  const database = tasksAround(mesh, host).find(({ plan }) => plan.image.startsWith('db:'));
  if (file.volume !== null && file.volume === promised.files[0]?.volume && promised.data && serving[0])
    expect(dataOf(serving[0]), toldSoFar(story)).toBe(promised.data.text);
  promised.files = [file];
  promised.keepsRule = isPrivate(file) || hasPrivateName(file);
  promised.addresses = [...openedBy(file).keys()];
  promised.data = serving[0] ? { text: dataOf(serving[0]), host: serving[0].host } : null;
  promised.databaseHost ??= database?.host ?? null;
  promised.hasWebGap = false;
  promised.hasReachGap = false;
}

/**
 * Deploys a file that must work. When the command has ended, the addresses of all earlier files are closed.
 */
export function deployWorking(story: Story, host: Host, file: StackFile): void {
  announce(story, file, true);
  expect(deploy(story, host, file).isGood, toldSoFar(story)).toBe(true);
  pass(story, SPREAD_MS);
  adopt(story, file);
}

function freshSnapshot(file: StackFile): string[] {
  const mesh = meshFor([file], 2, 1);
  const host = mesh.hosts[0]!;
  const { isGood } = deployFile(mesh, host, file, (ms) => runFor(mesh, ms));
  expect(isGood, 'a fresh deploy works').toBe(true);
  runFor(mesh, 2_000);
  return snapshotOf(mesh, host);
}

/** Compares each host with a second mesh in which only this file was ever deployed. */
export function expectFresh(
  story: Story,
  file: StackFile,
  counts: (line: string) => boolean = () => true,
): void {
  const fresh = freshSnapshot(file).filter(counts);
  for (const host of alive(story.mesh)) {
    const lines = snapshotOf(story.mesh, host).filter(counts);
    const missing = fresh.filter((line) => !lines.includes(line)).map((line) => `missing: ${line}`);
    const surplus = lines.filter((line) => !fresh.includes(line)).map((line) => `surplus: ${line}`);
    const differences = [...missing, ...surplus].join('; ');
    if (differences)
      throw new Error(`${host.name} differs from a fresh deploy: ${differences}\n${toldSoFar(story)}`);
  }
}
