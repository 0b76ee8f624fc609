/**
 * Picks the topics of test/long that changed files touch, by the table in `topics.ts` and by what the tests
 * import.
 */
import { existsSync, globSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { TOPICS, UNTESTED, VM } from './topics.ts';

/** For each topic, the files that its tests import or read. */
export type Uses = ReadonlyMap<string, ReadonlySet<string>>;

/** A page, a file of test data or a program of the simulator, named by its path from the root. */
const NAMED_FILE = /'([\w/-]+\.md|(?:test|sim)\/[\w./-]+\.\w+)'/g;

const isHelper = (file: string): boolean => /^(test|sim)\//.test(file);

/** A folder does not stand for the READMEs in it. */
const names = (paths: readonly string[], file: string): boolean =>
  paths.some(
    (path) => path === file || (path.endsWith('/') && file.startsWith(path) && !file.endsWith('.md')),
  );

/**
 * Lists the files that match a pattern, with what they import or read. It follows imports through helpers,
 * but not through the product: tests run most of it as processes.
 */
export function usedBy(root: string, pattern: string): Set<string> {
  const used = new Set(globSync(pattern, { cwd: root }));
  for (const file of used) {
    if (!isHelper(file) || !file.endsWith('.ts') || !existsSync(join(root, file))) continue;
    const text = readFileSync(join(root, file), 'utf8');
    for (const [, path = ''] of text.matchAll(/(?:from |import[ (])'(\.[^']+)'/g))
      used.add(join(dirname(file), path));
    for (const [, path = ''] of text.matchAll(NAMED_FILE)) used.add(path);
  }
  return used;
}

export const usedByTopic = (root: string, topic: string): Set<string> =>
  usedBy(root, `test/long/${topic}/**/*.ts`);

/**
 * A script or data file that no test imports belongs to the nearest helpers: those in its folder, or in one
 * above.
 */
function neighboursOf(file: string, uses: Uses): string[] {
  for (let dir = dirname(file); dir.includes('/') && dir !== 'test/long'; dir = dirname(dir)) {
    const found = [...uses].filter(([, used]) => [...used].some((one) => dirname(one) === dir));
    if (found.length > 0) return found.map(([topic]) => topic);
  }
  return [];
}

/** Returns the topics that one file picks, each with the reason. */
function pickedBy(file: string, uses: Uses): [topic: string, reason: string][] {
  const because = (topics: string[], why: string) =>
    topics.map((topic): [string, string] => [topic, `${file} ${why}`]);
  const topics = [...uses.keys()];
  const owners = topics.filter((topic) => names(TOPICS[topic] ?? [], file));
  const users = topics.filter((topic) => uses.get(topic)?.has(file));
  const direct = [...because(owners, 'is among its sources'), ...because(users, 'is used by its tests')];
  if (/\.(md|test\.ts)$/.test(file) || names(UNTESTED, file)) return direct;
  if (isHelper(file))
    return direct.length > 0 ? direct : because(neighboursOf(file, uses), 'lies beside its helpers');
  if (owners.some((topic) => topic !== VM)) return direct;
  const all = topics.filter((topic) => topic !== VM);
  return [...direct, ...because(all, 'may concern any topic')];
}

/** Returns the topics that the files touch, in the order of `uses`, each with a line that says why. */
export function topicsOf(files: readonly string[], uses: Uses): Map<string, string> {
  const picks = files.map((file) => pickedBy(file, uses));
  const found = new Map<string, string>();
  for (const topic of uses.keys()) {
    const [first, ...more] = picks.flatMap((pick) => pick.find(([name]) => name === topic)?.[1] ?? []);
    if (first !== undefined) found.set(topic, more.length > 0 ? `${first} (and ${more.length} more)` : first);
  }
  return found;
}
