/** Breaks each procedure on data off after each of its steps: by the death of each agent, and by a cancel. */
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readdirSync, readFileSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { startAgent } from '../../../sim/machine/host.ts';
import { after } from '../../../sim/world/world.ts';
import { ask, carryOut } from './ask.ts';
import { fakeMachine } from './fakes/machine.ts';
import { type Bed, createBed, kill, type Machine, play } from './mesh.ts';
import { PROCEDURES, type Procedure, type Result } from './procedures.ts';
import { openShop } from './shop.ts';

fakeMachine();

/** `by`: the name of the host whose agent dies, or one of the two cancels */
interface Break {
  step: number;
  by: string;
}

const CANCEL = 'a cancel';
const CANCEL_AT_HOME = 'a cancel of an order that the host of the data took';
const MOST_FAULTS = 5;

/** The runs make and delete thousands of folders, which is faster in memory. */
const SCRATCH = existsSync('/dev/shm') ? '/dev/shm' : tmpdir();
const RESTART_MS = 1_000;
const LIMIT_MS = 180_000;

const listIn = (file: string): { purpose?: string }[] =>
  existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : [];

/** Names all that is paused, locked or half done on a host. */
function leftOn({ member, docker, dataDir, life, host }: Machine): string[] {
  if (life.isDead) return [`${host.name} has no agent`];
  const files = existsSync(docker.root) ? readdirSync(docker.root, { recursive: true }).map(String) : [];
  const mirrors = listIn(join(docker.root, 'shoal-mirrors/_data/catalog.json'));
  return [
    ...[...docker.containers].flatMap(([name, { held }]) => (held ? `${name} is held` : [])),
    ...[...member.engine.frozen].map((volume) => `${volume} is frozen`),
    ...Object.entries(member.locks).flatMap(([name, { size }]) => (size > 0 ? `the lock ${name}` : [])),
    ...member.operations.list().flatMap(({ state, title }) => (state === 'running' ? title : [])),
    ...member.journal.entries().map(({ stack }) => `the journal of ${stack}`),
    ...listIn(join(dataDir, 'arrivals.json')).map((entry) => `the arrival ${JSON.stringify(entry)}`),
    ...[...docker.restics.values()].flatMap(({ isRunning }) => (isRunning ? 'restic' : [])),
    // The mirror of a broken move stays for a day, so that the next try sends less.
    ...mirrors.flatMap(({ purpose }) =>
      purpose === 'move' || purpose === 'standby' ? [] : `a ${purpose} mirror`,
    ),
    ...files.filter((file) => /\.shoal-(new|old|aside)/.test(file)),
  ].map((what) => `${what} on ${host.name}`);
}

function expectTrue({ old, unknown }: Procedure, end: string | null, said: string[], result: Result): void {
  const answer = said.at(-1) ?? '';
  if (end === 'done') assert.equal(result, 'new', 'the answer is a success');
  if (end !== 'failed' || unknown?.test(answer)) return;
  assert(old?.test(answer), `the answer does not say what uses become of the data: ${answer}`);
  assert.equal(result, 'old', `the data is new, and the answer is: ${answer}`);
}

/** Plays a procedure, and throws if a promise is broken. Returns its steps, and the ways to break it off. */
async function run(bed: Bed, procedure: Procedure, broken?: Break) {
  const shop = openShop(bed);
  await play(bed, 3_000);
  const story = await procedure.begin(bed, shop);
  const steps: { host: string; name: string }[] = [];
  bed.onStep = ({ host }, name) => {
    shop.sell();
    if (steps.push({ host: host.name, name }) !== broken?.step) return;
    const victim = bed.machines.get(broken.by);
    if (!victim) return asked.cancel?.();
    kill(bed, victim);
    after(host.world, RESTART_MS, () => startAgent(victim.host));
  };
  const asked = ask(bed.machines.get(broken?.by === CANCEL_AT_HOME ? story.home : story.asker)!, story.order);
  assert(await play(bed, LIMIT_MS, asked.end), 'an answer comes');
  await story.afterwards?.();
  const [end, { said }] = [asked.end(), asked];
  const judge = (): Result => {
    assert.deepEqual([...bed.machines.values()].flatMap(leftOn), []);
    return story.result(end === 'lost' ? null : said);
  };
  const isAtRest = (): boolean => {
    try {
      return Boolean(judge());
    } catch {
      return false;
    }
  };
  // The first rest may be that of a host which has not heard all news yet.
  for (const ms of [500, 2_000]) {
    await play(bed, ms);
    await play(bed, LIMIT_MS, isAtRest);
  }
  const result = judge();
  assert.deepEqual(shop.faults, []);
  expectTrue(procedure, end, said, result);
  if (procedure.continues && result !== 'new') {
    await carryOut(bed, bed.machines.get(story.asker)!, story.order);
    await play(bed, LIMIT_MS, () => isAtRest() && judge() === 'new');
    assert.deepEqual([judge(), shop.faults], ['new', []], 'the same order continues');
  }
  return { steps, end, story, isCancellable: asked.cancel !== null };
}

function onNewBed(procedure: Procedure, broken?: Break): ReturnType<typeof run> {
  const root = realpathSync(mkdtempSync(join(SCRATCH, 'shoal-procedure-')));
  return run(createBed(root, procedure.mesh), procedure, broken).finally(() =>
    rmSync(root, { recursive: true }),
  );
}

/**
 * Lists each way to break a procedure off. A cancel also stands for the death of the host that only waits.
 */
function breaksOf({ steps, story, isCancellable }: Awaited<ReturnType<typeof run>>): Break[] {
  const hosts = new Set([...steps.map(({ host }) => host), ...(isCancellable ? [] : [story.asker])]);
  const ways = [...hosts, ...(isCancellable ? [CANCEL, CANCEL_AT_HOME] : [])];
  return steps.flatMap((_, at) => ways.map((by) => ({ step: at + 1, by })));
}

it.each(Object.entries(PROCEDURES))(
  '%s leaves whole data, a true answer and no lock',
  async (_, procedure) => {
    const whole = await onNewBed(procedure);
    expect(whole.end).toBe('done');
    expect(whole.steps.length).toBeGreaterThan(5);
    const faults: string[] = [];
    for (const broken of breaksOf(whole)) {
      const { host, name } = whole.steps[broken.step - 1]!;
      await onNewBed(procedure, broken).catch((error) =>
        faults.push(`${broken.by}, after step ${broken.step} (${host}: ${name}): ${error.message}`),
      );
      if (faults.length >= MOST_FAULTS) break;
    }
    expect(faults).toEqual([]);
  },
);
