/**
 * `npm run fuzz`: gives changed inputs to shoal's parsers, and saves those that show a fault. See README.md.
 */
import { parseArgs } from 'node:util';
import { Worker } from 'node:worker_threads';
import { hashText } from '../../protocol/base/random.ts';
import { placeOf, SURFACES } from './run.ts';
import { readSaved, save } from './saved.ts';
import { removeFolders } from './surface.ts';
import type { Job, News } from './worker.ts';

const USAGE = 'npm run fuzz -- [--surface NAME] [--seed 1] [--count 10000] | --replay FILE';
/** A round takes less than a second. The limit is processor time, so that a busy machine shows no hang. */
const HANG_SECONDS = 30;
const PROGRESS_MS = 60_000;

function readJobs(): Job[] {
  const text = { type: 'string' } as const;
  const { values } = parseArgs({ options: { surface: text, seed: text, count: text, replay: text } });
  const whole = (flag: 'seed' | 'count', usual: string): number => {
    if (/^[1-9]\d*$/.test(values[flag] ?? usual)) return Number(values[flag] ?? usual);
    throw new Error(`--${flag} ${values[flag]}: expected a whole number above 0`);
  };
  const { replay } = values;
  const chosen = replay === undefined ? values.surface : readSaved(replay).surface;
  if (chosen !== undefined && !SURFACES.includes(chosen))
    throw new Error(`there is no surface '${chosen}': choose among ${SURFACES.join(', ')}`);
  const [seed, count] = [whole('seed', '1'), whole('count', '10000')];
  return (chosen ? [chosen] : SURFACES).map((surface) => ({ surface, seed, count, replay }));
}

/** Ctrl-C ends the run, which then prints its counts so far. */
const interrupted = new AbortController();
process.on('SIGINT', () => interrupted.abort());

const busySeconds = (): number => (process.cpuUsage().user + process.cpuUsage().system) / 1e6;

async function run(job: Job): Promise<void> {
  const { surface } = job;
  const worker = new Worker(new URL('./worker.ts', import.meta.url), {
    workerData: job,
    resourceLimits: { maxOldGenerationSizeMb: 1_024, stackSizeMb: 1 },
  });
  const seen = {
    given: 0,
    taken: 0,
    faults: 0,
    round: [] as Uint8Array[],
    from: busySeconds(),
    at: busySeconds(),
  };
  const report = (inputs: Uint8Array[], fault: string): void => {
    const path = job.replay ?? `.build/fuzz/${surface}-${hashText(placeOf(fault), 8)}.json`;
    if (!job.replay) save(path, { surface, inputs });
    console.log(`${fault}\nto see it again: npm run fuzz -- --replay ${path}\n`);
    seen.faults += 1;
    process.exitCode = 1;
  };
  worker.on('error', (error: Error) => report(seen.round, error.stack ?? error.message));
  worker.on('message', (news: News) => {
    seen.at = busySeconds();
    if (news.kind === 'begins') seen.round = news.inputs;
    else if (news.kind === 'fault') report(news.inputs, news.fault);
    else Object.assign(seen, { given: seen.given + news.given, taken: seen.taken + news.taken });
  });
  const counts = (): string =>
    `${surface}: ${seen.given} inputs, ${seen.taken} taken, ${seen.faults} faults, ${Math.round(busySeconds() - seen.from)} s of processor time`;
  const progress = setInterval(() => console.error(`so far ${counts()}`), PROGRESS_MS);
  const end = (): void => void worker.terminate();
  interrupted.signal.onabort = end;
  const watch = setInterval(() => {
    if (busySeconds() - seen.at < HANG_SECONDS) return;
    clearInterval(watch);
    report(seen.round, `a round has not ended after ${HANG_SECONDS} s`);
    end();
  }, 1_000);
  await new Promise((resolve) => worker.once('exit', resolve));
  removeFolders();
  clearInterval(watch);
  clearInterval(progress);
  console.log(counts());
}

let jobs: Job[] = [];
try {
  jobs = readJobs();
} catch (error) {
  console.error(`fuzz: ${(error as Error).message} (${USAGE})`);
  process.exitCode = 2;
}
for (const job of jobs) if (!interrupted.signal.aborted) await run(job);
