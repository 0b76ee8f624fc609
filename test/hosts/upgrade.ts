// Replaces the agents of a bed by those of another build.
import { cpSync, mkdirSync, readFileSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { versionText } from '../../cli/base/process/own-version.ts';
import { NATIVE } from '../../cli/setup/bundle/bundle.ts';
import { NODE, REPO } from './agent.ts';
import type { Bed, Host } from './bed.ts';
import * as scene from './scenario.ts';
import type { Traffic } from './traffic.ts';

const VERSION: string = JSON.parse(readFileSync(join(REPO, 'package.json'), 'utf8')).version;
const OTHER_BUILD = 'abcdef01';
/** Another build of the same version number, as `shoal version` prints it. */
const NEW = `${VERSION} (${OTHER_BUILD})`;

/** Makes a copy of today's bundle that names another commit. */
export function newerTree(host: Host): string {
  const tree = join(host.dir, '..', 'newer');
  cpSync(realpathSync(join(REPO, '.build/current')), tree, { recursive: true });
  cpSync(join(REPO, 'cli/shoal'), join(tree, 'cli/shoal'));
  mkdirSync(join(tree, 'node_modules/.bin'), { recursive: true });
  symlinkSync(NODE, join(tree, 'node_modules/.bin/node.v24'));
  for (const name of NATIVE) symlinkSync(join(REPO, 'node_modules', name), join(tree, 'node_modules', name));
  const manifest = JSON.parse(readFileSync(join(tree, 'package.json'), 'utf8'));
  writeFileSync(join(tree, 'package.json'), JSON.stringify({ ...manifest, build: OTHER_BUILD }));
  return tree;
}

/** Upgrades one agent, and returns when the new one is a full member again. */
export async function upgrade(bed: Bed, { index, name }: Host, tree: string): Promise<void> {
  await bed.stopAgent(index);
  await bed.startAgent(index, { tree });
  await scene.untilSame(
    `${name} is alive and of ${NEW}`,
    bed,
    scene.HEAL_MS,
    async (host) => {
      const hosts = await scene.hostsAt(host).catch(() => []);
      const found = hosts.find((other) => other.name === name);
      return found ? [found.state, versionText(found)] : null;
    },
    ['alive', NEW],
  );
  await scene.untilAllAlive(bed);
}

export function expectFlawless(traffic: Traffic, containers: string[]): void {
  expect(traffic.unanswered).toEqual([]);
  // An agent that stops announces it, so its host's tasks stay in DNS all the time.
  expect(traffic.fewest).toBe(3);
  expect(traffic.rounds).toBeGreaterThan(10);
  expect([...traffic.containers].toSorted()).toEqual(containers);
}
