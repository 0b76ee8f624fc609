// Publishes this checkout as a release on loopback, and reads the manual's lines that use a release.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { outlinesOf } from '../../docs/outline.ts';
import { REPO } from '../../hosts/agent.ts';
import { must } from '../../hosts/run.ts';
import { REPOSITORY, type Releases, serveReleases } from '../../releases.ts';
import { npmEnv, PACK_MS } from './released.ts';

export const VERSION: string = JSON.parse(readFileSync(join(REPO, 'package.json'), 'utf8')).version;

export async function publish(dir: string, targets: readonly string[]): Promise<Releases> {
  const releases = await serveReleases(dir, VERSION);
  const flags = ['--releases', releases.url, ...targets.flatMap((target) => ['--only', target])];
  const command = ['env', '-C', REPO, 'npm', 'run', 'release', '--', releases.folder, ...flags];
  await must(command, { env: npmEnv(), timeoutMs: PACK_MS });
  return releases;
}

/** Returns the first code block of a page that contains `words`, with the test's repository in it. */
export function blockWith(page: string, words: string): string {
  const outline = outlinesOf(new Map([[page, readFileSync(join(REPO, page), 'utf8')]])).get(page);
  const block = outline?.blocks.find(({ text }) => text.includes(words));
  if (!block) throw new Error(`${page} has no code block with ${words}`);
  return block.text.replace(/\S+(?=@v\d+\.\d)/g, REPOSITORY).trim();
}

export const installLines = ({ url }: Releases): string =>
  blockWith('docs/install.md', 'get.sh').replace(/\S+(?=\/latest\/)/, url);

export const workflowNamed = (name: string): string =>
  blockWith('docs/guides/ci-and-previews.md', `name: ${name}\n`);
