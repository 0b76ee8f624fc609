/** Decides which files `npm test long` runs: those of the named topics, of the changed ones, or those that a run has left. */
import { globSync } from 'node:fs';
import { join } from 'node:path';
import { topicsOf, usedBy } from './changed.ts';
import type { Request } from './flags.ts';
import { baseOf, changedSince, commitOf, nameOf, sourcesOf } from './git.ts';
import { startTicksOf } from './hosts/teardown.ts';
import { foldersIn, type Plan, planOf, topicsIn } from './plan.ts';
import { append, begin, filesLeft, pathOf, progressOf, runsIn, runToContinue } from './record.ts';

export interface LongPlan extends Plan {
  /** The files to run now. */
  files: string[];
  /** The file that keeps the results. */
  record: string;
}

type Say = (line: string) => void;

export const recordsOf = (root: string): string => join(root, '.test-runs');

function changedTopics(root: string, name: string | null, known: string[], say: Say): string[] | string {
  const commit = name === null ? baseOf(root) : commitOf(root, name);
  if (commit === undefined) {
    const fault = name === null ? 'git knows no branch main' : `'${name}' is no commit`;
    return `npm test long: ${fault}; name the commit to compare with: npm test long --changed COMMIT`;
  }
  const files = changedSince(root, commit);
  const picked = topicsOf(files, new Map(known.map((topic) => [topic, usedBy(root, topic)])));
  const result = picked.size === 0 ? 'no topic is touched, so nothing runs' : 'these topics are touched:';
  say(`files that differ from commit ${commit.slice(0, 8)}: ${files.length}; ${result}`);
  for (const [topic, reason] of picked) say(`  ${topic.padEnd(12)} ${reason}`);
  return [...picked.keys()];
}

/** Says what will run, and opens its record. Returns null if nothing is to run, or one line that says what is wrong. */
export function openLongRun(root: string, request: Request, say: Say): LongPlan | string | null {
  const folders = foldersIn(join(root, 'test'));
  const known = topicsIn(folders);
  const { changed, words } = request;
  const named = changed === undefined ? words.slice(1) : changedTopics(root, changed, known, say);
  if (typeof named === 'string') return named;
  if (changed !== undefined && named.length === 0) return null;
  const dir = recordsOf(root);
  const runs = runsIn(dir);
  const sources = sourcesOf(root);
  const earlier = request.continues ? runToContinue(runs, named, sources) : undefined;
  if (typeof earlier === 'string') return earlier;
  const plan = planOf(['long', ...(earlier?.topics ?? named)], folders);
  if (typeof plan === 'string') return plan;
  const topics = topicsIn(plan.runs.flat()).sort();
  const record = pathOf(dir, topics);
  const runner = runs.find(({ path }) => path === record)?.runner;
  if (runner?.startTicks && startTicksOf(runner.pid) === runner.startTicks)
    return `npm test long: process ${runner.pid} still runs these topics; wait for it, or end it`;
  const patterns = topics.map((topic) => `test/long/${topic}/**/*.test.ts`);
  const files = earlier ? filesLeft(earlier) : globSync(patterns, { cwd: root }).sort();
  const what = topics.length === known.length ? `all ${known.length} topics` : topics.join(', ');
  say(`${what} on ${nameOf(sources)}: ${earlier ? progressOf(earlier) : `${files.length} files`}`);
  if (request.isDryRun) return null;
  if (!earlier) begin(dir, { topics, files, sources });
  if (files.length > 0)
    append(record, { runner: { pid: process.pid, startTicks: startTicksOf(process.pid) } });
  const hasFiles = (folder: string): boolean => files.some((file) => file.startsWith(`test/${folder}/`));
  const left = plan.runs.map((run) => run.filter(hasFiles)).filter((run) => run.length > 0);
  return { ...plan, runs: left, files, record };
}
