// Makes the packages of earlier releases from git's history, once per machine, and runs their agents on test
// hosts.
import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { RESTIC_IMAGE } from '../../../protocol/base/formats/backups.ts';
import { REPO } from '../../hosts/agent.ts';
import type { Bed, Host } from '../../hosts/bed.ts';
import { formMesh } from '../../hosts/mesh.ts';
import { prepareResticImage } from '../../hosts/restic.ts';
import { must, ok, run } from '../../hosts/run.ts';
import { api, HEAL_MS, hostsAt, untilAllAlive, untilSame } from '../../hosts/scenario.ts';
import { type Availability, available } from '../../hosts/setup.ts';
import { type AgentLaunch, BEDS_DIR } from '../../hosts/state.ts';

/** The commits of the previous release, and of the one that makes the stored restic repository. */
const RELEASES = { '0.3.0': '8504f90f', '0.8.0': 'b73fe993' };
const PREVIOUS = '0.8.0';
export type Release = keyof typeof RELEASES;

const CACHE = join(BEDS_DIR, '.releases');
const folderOf = (name: Release): string => join(CACHE, RELEASES[name]);
const fileOf = (name: Release): string => `shoal-${name}-linux-${process.arch}.tgz`;
/** The path of a release's package. Call `prepareRelease` before you read it. */
export const packageOf = (name: Release = PREVIOUS): string => join(folderOf(name), fileOf(name));
/** the unpacked program of that package */
export const treeOf = (name: Release = PREVIOUS): string => join(folderOf(name), 'package/dist');
/** the command line of that program */
export const shoalOf = (name: Release = PREVIOUS): string => join(treeOf(name), 'cli/shoal');

/** npm compresses as hard as it can, which takes half a minute on an idle core. */
export const PACK_MS = 900_000;

/**
 * A build carries its bare commit only if git finds the sources unchanged, so this makes a clone and not an
 * archive.
 */
const scriptOf = (name: Release): string => `set -e
  [ ! -e "$2" ] || exit 0
  work="$2-work"; rm -rf "$work"; trap 'rm -rf "$work"' EXIT; mkdir -p "$work/made"
  git clone --quiet --shared --no-checkout "$1" "$work/source"; cd "$work/source"
  git checkout --quiet --detach ${RELEASES[name]}
  npm ci --omit=dev --prefer-offline
  node_modules/.bin/node cli/install/release.ts "$work/made" --only ${process.arch}
  cd ../made; tar -xzf ${fileOf(name)}; mv "$work/made" "$2"`;

/**
 * Makes the package unless it is cached. Without real hosts or the history, it says why. Throws if npm fails.
 */
export async function prepareRelease(name: Release = PREVIOUS): Promise<Availability> {
  const [hosts, folder, commit] = [available(), folderOf(name), RELEASES[name]];
  if (!hosts.ok || existsSync(folder)) return hosts;
  const found = await run(['git', '-C', REPO, 'cat-file', '-e', `${commit}^{commit}`]).catch(() => null);
  if (found?.code !== 0)
    return {
      ok: false,
      why: `commit ${commit} is not in this folder's git history: run git fetch --unshallow`,
    };
  mkdirSync(CACHE, { recursive: true });
  // A second test file waits for the lock, and then finds the folder.
  const make = ['flock', `${folder}.lock`, 'sh', '-c', scriptOf(name), 'sh', REPO, folder];
  await must(make, { env: npmEnv(), timeoutMs: PACK_MS });
  return hosts;
}

/**
 * The machine's variables name npm's registry and proxies. Those of an npm that runs the tests name this
 * project.
 */
export const npmEnv = (): Record<string, string> =>
  Object.fromEntries(
    Object.entries(process.env).flatMap(([name, value = '']) =>
      /^npm_(package|lifecycle|config_(local_)?prefix)/.test(name) ? [] : [[name, value]],
    ),
  );

/**
 * Starts the agent of the previous release on a host whose agent does not run. The host keeps it through
 * power losses, until `bed.startAgent` gives it today's. Call `prepareRelease` first.
 */
export const startReleasedAgent = (
  bed: Bed,
  index: number,
  launch: Partial<AgentLaunch> = {},
): Promise<void> => bed.startAgent(index, { ...launch, tree: treeOf() });

/** Makes a mesh of the previous release. A mesh of today's would refuse its agents as new members. */
export async function formReleasedMesh(bed: Bed, launch: Partial<AgentLaunch> = {}): Promise<void> {
  await Promise.all(bed.hosts().map(({ index }) => startReleasedAgent(bed, index, launch)));
  await formMesh(bed);
  await untilAllAlive(bed);
}

/** Gives a host today's agent, and waits until the mesh has it back. */
export async function upgradeHost(bed: Bed, index: number, launch: Partial<AgentLaunch> = {}): Promise<void> {
  // A checkout bundles its sources at its first start, which must not prolong the upgrade.
  await must([join(REPO, 'cli/shoal'), '--version'], { timeoutMs: PACK_MS });
  await bed.stopAgent(index);
  await bed.startAgent(index, launch);
  await untilAllHaveRelease(bed, index);
}

/** Gives a host the agent of the previous release again. */
export async function downgradeHost(bed: Bed, index: number): Promise<void> {
  await bed.stopAgent(index);
  await startReleasedAgent(bed, index);
  await untilAllHaveRelease(bed, index);
}

async function untilAllHaveRelease(bed: Bed, index: number): Promise<void> {
  await untilAllAlive(bed);
  const { id, version } = (await api(bed.host(index)).call('GET /ping', {})).data;
  const versionAt = async (host: Host) =>
    (await hostsAt(host)).filter((one) => one.id === id).map((one) => one.version);
  await untilSame(`h${index} runs ${version}`, bed, HEAL_MS, versionAt, [version]);
}

/** Gives all hosts restic's image, also under the name that the previous release would pull. */
export async function prepareResticImages(bed: Bed): Promise<void> {
  await prepareResticImage(bed);
  for (const { index } of bed.hosts())
    ok(await bed.docker(index, 'tag', RESTIC_IMAGE, 'restic/restic:0.18.1'));
}
