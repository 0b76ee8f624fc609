/**
 * A line in the log costs Caddy a quarter of its time for a request. So for a busy domain it logs every failure, but only a random sample
 * of the other answers (rule E11).
 *
 * The switch is a file, since a new configuration would close connections. That mark exists while a domain is counted exactly, because Caddy
 * finds out much faster that a file is missing.
 */
import { hash } from 'node:crypto';
import { readdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { RequestCount } from '../../../../protocol/network/domains/requests.ts';
import { FOLDER_INSIDE } from './admin.ts';

const MARK = 'exact-';
/** The sample has the requests whose random id begins with 0, which is one of 16 digits. */
const WEIGHT = 16;
const NOT_IN_SAMPLE = { vars_regexp: { '{http.request.uuid}': { pattern: '^[^0]' } } };

const MIN_REQUESTS_PER_SECOND = 500;
/** A path with fewer good answers in a second may well have none in the next sample. */
const MIN_GOOD_OF_PATH = 5 * WEIGHT;
/** After a failure at such a path, its domain is counted exactly for this time. */
const EXACT_MS = 60_000;

/** The name comes from the log, and may have characters that a file's name must not have. */
const markOf = (domain: string): string => MARK + hash('sha256', domain).slice(0, 16);

/** The `handle_response` of a `reverse_proxy`. A line of the sample has a `weight`: the number of requests that it stands for. */
export function sampling(domain: string): object[] {
  const isExact = { file: { root: `${FOLDER_INSIDE}/`, try_files: [markOf(domain)] } };
  const passOn = { handler: 'copy_response' };
  const routes = [
    { match: [isExact], handle: [passOn] },
    { match: [NOT_IN_SAMPLE], handle: [{ handler: 'vars', log_skip: true }, passOn] },
    { handle: [{ handler: 'log_append', key: 'weight', value: `${WEIGHT}` }, passOn] },
  ];
  return [{ match: { status_code: [2, 3, 4] }, routes }];
}

const failsAtRarePath = ({ paths = {} }: RequestCount): boolean =>
  Object.values(paths).some(({ good, failed }) => failed > 0 && good < MIN_GOOD_OF_PATH);

/** Does not follow a link, since Caddy may write in this folder. */
const create = (path: string): Promise<void> => writeFile(path, '', { flag: 'wx' }).catch(() => undefined);

/** Gives these domains their marks, and deletes those of former domains. */
export async function markExact(folder: string, domains: string[]): Promise<void> {
  const wanted = new Set(domains.map(markOf));
  const present = new Set((await readdir(folder)).filter((name) => name.startsWith(MARK)));
  for (const mark of present) if (!wanted.has(mark)) await rm(join(folder, mark), { force: true });
  for (const mark of wanted) if (!present.has(mark)) await create(join(folder, mark));
}

/** Takes away the mark of a domain for as long as it is busy. */
export function sampler(folder: string) {
  const exactUntil = new Map<string, number>();
  let sampled = new Set<string>();
  const pathOf = (domain: string): string => join(folder, markOf(domain));
  return {
    /** A line with a weight shows that a mark is missing, which an earlier agent may have taken. */
    noteSample: (domain: string): void => void sampled.add(domain),
    /** Takes the counts of the last second. */
    async review(counts: ReadonlyMap<string, RequestCount>, now: number): Promise<void> {
      for (const [domain, end] of exactUntil) if (end <= now) exactUntil.delete(domain);
      const before = sampled;
      sampled = new Set();
      for (const [domain, count] of counts) {
        if (failsAtRarePath(count)) exactUntil.set(domain, now + EXACT_MS);
        if (count.all >= MIN_REQUESTS_PER_SECOND && !exactUntil.has(domain)) sampled.add(domain);
      }
      for (const domain of before) if (!sampled.has(domain)) await create(pathOf(domain));
      for (const domain of sampled) await rm(pathOf(domain), { force: true });
    },
  };
}
