/**
 * Decides which files `npm test long` runs: those of the named or the changed topics that have not passed
 * yet.
 */
import { topicsOf, usedByTopic } from './changed.ts';
import type { Request } from './flags.ts';
import { baseOf, changedSince, commitOf, nameOf, sourcesOf } from './git.ts';
import { foldersOf, type Plan, planOf, testFilesIn, topicsIn } from './plan.ts';
import { passesIn, type Result, validResults } from './record.ts';

export interface LongPlan extends Plan {
  /** The recorded passes that stand for the other files of these topics. */
  reused: Result[];
}

type Say = (line: string) => void;

function changedTopics(root: string, name: string | null, known: string[], say: Say): string[] | string {
  const commit = name === null ? baseOf(root) : commitOf(root, name);
  if (commit === undefined) {
    const fault = name === null ? 'git knows no branch main' : `'${name}' is no commit`;
    return `npm test long: ${fault}; name the commit to compare with: npm test long --changed COMMIT`;
  }
  const files = changedSince(root, commit);
  const picked = topicsOf(files, new Map(known.map((topic) => [topic, usedByTopic(root, topic)])));
  const result = picked.size === 0 ? 'no topic is touched, so nothing runs' : 'these topics are touched:';
  say(`files that differ from commit ${commit.slice(0, 8)}: ${files.length}; ${result}`);
  for (const [topic, reason] of picked) say(`  ${topic.padEnd(12)} ${reason}`);
  return [...picked.keys()];
}

/** Says what will run. Returns null if nothing is to run, or one line that says what is wrong. */
export function planLongRun(root: string, request: Request, say: Say): LongPlan | string | null {
  const testFiles = testFilesIn(root);
  const known = topicsIn(foldersOf(testFiles));
  const { changed, words } = request;
  const named = changed === undefined ? words.slice(1) : changedTopics(root, changed, known, say);
  if (typeof named === 'string') return named;
  if (changed !== undefined && named.length === 0) return null;
  const plan = planOf(['long', ...named], testFiles);
  if (typeof plan === 'string') return plan;
  const topics = topicsIn(plan.runs.flat()).sort();
  const all = plan.files;
  const reused = request.isAgain ? [] : passesIn(validResults(root, all));
  const files = all.filter((file) => !reused.some((pass) => pass.file === file));
  const what = topics.length === known.length ? `all ${known.length} topics` : topics.join(', ');
  say(`${what} on ${nameOf(sourcesOf(root))}: ${files.length} of ${all.length} files to run`);
  if (reused.length > 0) say('the others have passed with the same sources; --again runs them too');
  if (request.isDryRun) return null;
  const hasFiles = (folder: string): boolean => files.some((file) => file.startsWith(`test/${folder}/`));
  const runs = plan.runs.map((run) => run.filter(hasFiles)).filter((run) => run.length > 0);
  return { ...plan, runs, files, reused };
}
