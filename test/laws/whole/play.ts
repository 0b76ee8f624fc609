/**
 * Plays one scenario: a working file, a bad state, a release with an accident, an ending, and the file that
 * mends all.
 */

import { expect } from 'vitest';
import {
  DOMAIN_ACCESS_LABEL,
  DOMAINS_LABEL,
  EFFECTIVE_ACCESS_LABEL,
} from '../../../protocol/base/formats/labels.ts';
import type { Command } from '../../../protocol/base/input.ts';
import { boot, cutPower, type Host } from '../../../sim/machine/host.ts';
import { addHost, alive, heal, runFor, split } from '../../../sim/mesh/mesh.ts';
import { passwordOf, tasksAround } from './clients.ts';
import { editNamed } from './edits.ts';
import { changed, FIRST_FILE, type FileChange, imageOf, isPrivate, STACK, type StackFile } from './files.ts';
import { advisedRollback, ask, meshFor, order } from './operator.ts';
import { expectSavedNeighbour } from './saved.ts';
import type { Ending, Failure, Scenario } from './scenarios.ts';
import { NO_ANSWER } from './snapshot.ts';
import {
  adopt,
  allowGaps,
  announce,
  beginStory,
  deploy,
  deployWorking,
  expectFresh,
  giveUpIfContinued,
  note,
  pass,
  prunesAtOnce,
  type Story,
  settle,
  toldSoFar,
} from './story.ts';

/** Time for hosts to notice a loss or a return, and to start what is missing. */
const RECOVERY_MS = 40_000;

const STACK_ROLLBACK: Command = { command: 'rollbackStack', stack: STACK, force: true };
const DETACHED_ROLLBACK: Command = { command: 'rollbackStack', stack: STACK, force: true };

interface Play {
  story: Story;
  scenario: Scenario;
  /** the host that takes the commands */
  host: Host;
  /** the file before the release */
  first: StackFile;
  /** the release, without its failure */
  edited: StackFile;
  /** the release as it is deployed */
  released: StackFile;
}

const edited = (file: StackFile, names: readonly string[]): StackFile =>
  changed(file, ...names.map((name) => editNamed(name).after));

function withFailure(file: StackFile, failure: Failure, version: string): StackFile {
  const changes: Record<Failure, FileChange> = {
    crash: { version: `${version}bad` },
    migration: { migration: `${version}bad` },
    constraint: { constraints: ['node.labels.gpu==yes'] },
    reservation: { reservedBytes: 2 ** 50 },
    none: {},
  };
  return changed(file, { version, migration: version }, changes[failure]);
}

const failingService = (file: StackFile, failure: Failure): string =>
  failure === 'migration' ? 's_migrate' : `s_${file.front}`;

function deployFailing({ story, host }: Play, file: StackFile): void {
  announce(story, file, false);
  expect(deploy(story, host, file).isGood, toldSoFar(story)).toBe(false);
  settle(story);
}

function recover(story: Story): void {
  story.promised.isShaken = true;
  pass(story, RECOVERY_MS);
  story.promised.isShaken = false;
}

function enterBadState(play: Play): void {
  const { story, scenario, first } = play;
  const { mesh, promised } = story;
  note(story, `start: ${scenario.start}`);
  if (scenario.start === 'failed release') deployFailing(play, withFailure(first, 'crash', 'former'));
  if (scenario.start === 'slow host') mesh.hosts.at(-1)!.coreShare = 1 / 12;
  if (scenario.start === 'new host') {
    addHost(mesh);
    // An encrypted network is refused until all hosts have shaken hands.
    runFor(mesh, mesh.hosts[0]!.net.wireGuard ? 20_000 : 3_000);
  }
  if (scenario.start === 'host down') {
    cutPower(mesh.hosts.findLast((one) => one !== promised.databaseHost && one !== promised.data?.host)!);
    recover(story);
  }
}

/** Begins the accident, and returns the function that ends it. */
function haveAccident({ story, scenario: { accident }, host }: Play): () => void {
  const { mesh, promised } = story;
  const others = alive(mesh).filter((one) => one !== host);
  const lost = accident === 'reboot' ? alive(mesh) : [host];
  note(story, `accident: ${accident}`);
  giveUpIfContinued(story);
  promised.isShaken = true;
  if (accident === 'partition') split(mesh, [host], others);
  else lost.forEach(cutPower);
  return () => {
    if (accident !== 'reboot') recover(story);
    pass(story, 2_000);
    note(story, 'the accident ends');
    heal(mesh);
    lost.forEach(boot);
    recover(story);
  };
}

function release(play: Play): void {
  const { story, scenario, host, released } = play;
  const { failure, accident, accidentAfterMs } = scenario;
  let endAccident: (() => void) | undefined;
  announce(story, released, failure === 'none');
  const { isGood } = deploy(story, host, released, (ms) => {
    if (accident !== 'none' && ms >= (accidentAfterMs ?? Number.POSITIVE_INFINITY))
      endAccident ??= haveAccident(play);
  });
  if (failure !== 'none' || !endAccident) expect(isGood, toldSoFar(story)).toBe(failure === 'none');
  if (accident !== 'none') (endAccident ?? haveAccident(play))();
  settle(story);
  if (failure !== 'none') return expectSavedNeighbour(story, host);
  // An accident may have broken the command off, and then its user repeats it.
  if (endAccident) deployWorking(story, host, released);
  else adopt(story, released);
  settle(story);
  expectFresh(story, released);
}

function carryOut({ story, host }: Play, command: Command): void {
  note(story, JSON.stringify(command));
  allowGaps(story);
  order(story.mesh, host, command);
  settle(story);
}

function expectOnePassword({ story, host }: Play): void {
  const passwords = new Set(tasksAround(story.mesh, host).map(passwordOf));
  passwords.delete('');
  expect([...passwords], toldSoFar(story)).toHaveLength(1);
}

/**
 * A rollback leaves protection as it is, keeps the version of a job, and removes no service that the release
 * has created.
 */
function expectFirstFile(play: Play, alsoKept: FileChange = {}): void {
  const { story, scenario, first, released } = play;
  if (scenario.start === 'failed release') return expectOnePassword(play);
  const isCreated = released.front !== first.front;
  // The service that returns gets the access rule of its successor.
  if (prunesAtOnce(first, released) && isPrivate(released) && !isPrivate(first))
    return expectOnePassword(play);
  const lasting = scenario.edits.map(editNamed).filter(({ isLasting }) => isLasting);
  // The labels of the service in front are those of the created service.
  const kept = lasting.map(({ after }) =>
    isCreated ? { databaseLabels: after.databaseLabels ?? {} } : after,
  );
  const isOfCreated = (line: string): boolean =>
    line.startsWith(`s_${released.front} `) || line.startsWith(imageOf(released)) || line.endsWith(NO_ANSWER);
  const counts = (line: string): boolean =>
    !line.startsWith('s_migrate ') && !(isCreated && isOfCreated(line)) && !isUpToRule(play, line);
  expectFresh(story, changed(first, ...kept, alsoKept), counts);
}

/**
 * After a release that has dropped the access rule, the domain may come back with or without it. After one
 * that has added the rule, the service may still show its former port. The promises check that the one
 * answers, and the other not.
 */
function isUpToRule({ first, released }: Play, line: string): boolean {
  if (isPrivate(first) === isPrivate(released)) return false;
  if (isPrivate(released)) return line.startsWith('s_web has EndpointSpec ');
  const starts = [
    `${first.domain} `,
    `s_web has ${DOMAIN_ACCESS_LABEL} `,
    `s_web has ${EFFECTIVE_ACCESS_LABEL} `,
  ];
  // A domain that had another access rule does not return from its new owner (rule C51).
  if (released.front !== first.front) starts.push(`s_web has ${DOMAINS_LABEL} `);
  return starts.some((start) => line.startsWith(start));
}

function pasteAdvice(play: Play): void {
  const { story, scenario, host, first, released } = play;
  const advice = advisedRollback(host, failingService(released, scenario.failure));
  if (advice) {
    carryOut(play, advice);
    return expectFirstFile(play);
  }
  note(story, 'no rollback is advised');
  if (released.front !== first.front) return expectOnePassword(play);
  // Then the automatic rollback must have done all. It keeps the settings of updates, and the networks that
  // were added.
  expectFirstFile(play, { update: released.update, usesCache: first.usesCache || released.usesCache });
}

function deploySecondBadFile(play: Play): void {
  const { story, scenario, host, first } = play;
  const { edits, failure } = scenario.second!;
  const working = story.promised.files[0]!;
  const second = withFailure(edited(working === first ? first : play.edited, edits), failure, 'second');
  deployFailing(play, second);
  expectSavedNeighbour(story, host);
  const advice = advisedRollback(host, failingService(second, failure));
  if (!advice) return note(story, 'no rollback is advised');
  carryOut(play, advice);
  expectOnePassword(play);
}

/**
 * `update --image` changes the release that the service asks for: after an automatic rollback, the returned
 * one.
 */
function updateImage(play: Play): void {
  const { story, scenario, host, first, released } = play;
  const { failure, action } = scenario;
  const stopsFirst = first.volume !== null || released.volume !== null;
  const goesBack = action === 'rollback' || (action === 'default' && stopsFirst);
  // Only a task that fails starts an automatic rollback. A release that waits for its migration is dropped.
  const isBack = (goesBack && failure === 'crash') || failure === 'migration';
  const isReturned = isBack && released.front === first.front;
  const file = changed(isReturned ? first : released, { version: 'updated' });
  const mayWork = isReturned || failure === 'crash' || failure === 'none';
  if (isReturned) story.promised.files.splice(1, 0, file);
  else announce(story, file, mayWork);
  carryOut(play, {
    command: 'update',
    service: `s_${file.front}`,
    change: { image: imageOf(file) },
  });
  if (!mayWork) return;
  const images = tasksAround(story.mesh, host).map(({ plan }) => plan.image);
  expect(
    images.filter((image) => image === imageOf(file)),
    toldSoFar(story),
  ).toHaveLength(file.replicas);
}

/** After a good release a rollback may close its addresses. It revives no service, so a rename stays. */
function undoGoodRelease(play: Play, rollback: Command = STACK_ROLLBACK): void {
  const { story, first, released } = play;
  if (released.front === 'app') return;
  announce(story, changed(first, { labels: released.labels }), true);
  carryOut(play, rollback);
  expectFirstFile(play);
}

const AFTER_FAILURE: Record<Ending, (play: Play) => void> = {
  'advised rollback': pasteAdvice,
  'stack rollback': (play) => {
    carryOut(play, STACK_ROLLBACK);
    expectFirstFile(play);
  },
  'detached rollback': (play) => {
    carryOut(play, DETACHED_ROLLBACK);
    expectFirstFile(play);
  },
  // It may be refused, and it leaves the other services as they are. Still, it must take nothing away.
  'service rollback': ({ story, host }) => {
    allowGaps(story);
    const { ok } = ask(story.mesh, host, { command: 'rollback', service: 's_web' });
    note(story, `the rollback of s_web is ${ok ? 'accepted' : 'refused'}`);
    settle(story);
  },
  'second bad file': deploySecondBadFile,
  'same file': (play) => deployFailing(play, play.released),
  update: updateImage,
  fix: () => {},
};

const AFTER_SUCCESS: Partial<Record<Ending, (play: Play) => void>> = {
  'advised rollback': undoGoodRelease,
  'stack rollback': undoGoodRelease,
  'detached rollback': (play) => undoGoodRelease(play, DETACHED_ROLLBACK),
  'second bad file': deploySecondBadFile,
  update: updateImage,
};

export function playScenario(scenario: Scenario): void {
  const { seed, hosts, edits, second, failure, action, ending } = scenario;
  const allEdits = [...edits, ...(second?.edits ?? [])];
  const update = action === 'default' ? {} : { FailureAction: action };
  const first = changed(FIRST_FILE, { update }, ...allEdits.map((name) => editNamed(name).before));
  const story = beginStory(meshFor([edited(first, allEdits)], hosts, seed));
  const { mesh } = story;
  note(story, JSON.stringify(scenario));
  deployWorking(story, mesh.hosts[0]!, first);
  pass(story, 10_000);
  const file = edited(first, edits);
  const released = withFailure(file, failure, 'next');
  const play: Play = { story, scenario, host: mesh.hosts[0]!, first, edited: file, released };
  enterBadState(play);
  // Accidents hit the deploying host, so let it be the one with the data.
  const { data } = story.promised;
  play.host = data?.text ? data.host : alive(mesh)[seed % alive(mesh).length]!;
  release(play);
  (failure === 'none' ? AFTER_SUCCESS : AFTER_FAILURE)[ending]?.(play);

  const fix = withFailure(file, 'none', 'fix');
  deployWorking(story, play.host, fix);
  if (scenario.start === 'host down') {
    mesh.hosts.forEach(boot);
    recover(story);
  }
  pass(story, 15_000);
  expectFresh(story, fix);
}
