// Replaces the agents of a bed by those of a newer version.
import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { REPO } from './agent.ts';
import type { Bed, Host } from './bed.ts';
import * as scene from './scenario.ts';
import type { Traffic } from './traffic.ts';

export const OLD: string = JSON.parse(readFileSync(join(REPO, 'package.json'), 'utf8')).version;
export const NEW = '99.0.0';

/** Makes a copy of the sources with a newer version number. */
export function newerTree(host: Host): string {
  const tree = join(host.dir, '..', 'newer');
  mkdirSync(tree);
  for (const folder of ['agent', 'cli', 'protocol'])
    cpSync(join(REPO, folder), join(tree, folder), { recursive: true });
  symlinkSync(join(REPO, 'node_modules'), join(tree, 'node_modules'));
  const manifest = readFileSync(join(REPO, 'package.json'), 'utf8');
  writeFileSync(join(tree, 'package.json'), manifest.replace(`"version": "${OLD}"`, `"version": "${NEW}"`));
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
      return found ? [found.state, found.version] : null;
    },
    ['alive', NEW],
  );
  await scene.untilAllAlive(bed);
}

export async function skewAt(host: Host): Promise<string | undefined> {
  return (await scene.cli(host, 'version')).out.trim().split('\n').at(-1);
}

export function expectFlawless(traffic: Traffic, containers: string[]): void {
  expect(traffic.unanswered).toEqual([]);
  // An agent that stops announces it, so its host's tasks stay in DNS all the time.
  expect(traffic.fewest).toBe(3);
  expect(traffic.rounds).toBeGreaterThan(10);
  expect([...traffic.containers].toSorted()).toEqual(containers);
}
