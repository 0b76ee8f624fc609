/**
 * `shoal host upgrade`: checks all hosts, then upgrades one after the other, and stops at the first that does
 * not come back.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import type { HostInfo } from '../../../protocol/base/contract/api.ts';
import type { IngressSettings } from '../../../protocol/base/contract/domains.ts';
import type { StatusInfo } from '../../../protocol/base/contract/status.ts';
import { STORED_DEFAULT_PROXY_IMAGES } from '../../../protocol/base/formats/domains.ts';
import { isOlderVersion } from '../../../protocol/base/formats/releases.ts';
import { badRequest, CommandError, EXIT, UsageError } from '../../base/failure.ts';
import { OWN_VERSION, type Versioned, versionText } from '../../base/process/own-version.ts';
import { ask } from '../../connection/confirm.ts';
import { type Context, sayJson } from '../../connection/context.ts';
import type { Package, Processor } from '../../install/archive.ts';
import { dataOf, readFacts, runWithAgent } from './facts.ts';
import { install } from './install.ts';
import { type JobOptions, withJob } from './job.ts';
import { connectToMembers, type Member, type Mesh, readMesh } from './members.ts';
import { checkVersionMix, hostsLeftBehind } from './mix.ts';
import { checkLibraries, checkMachine } from './needs.ts';
import { openPackages, type Packages } from './packages.ts';
import { doctorOn, tryPaths } from './paths.ts';

export interface UpgradeOptions extends JobOptions {
  all?: boolean;
  user?: string;
  yes?: boolean;
  /** in milliseconds */
  timeout?: number;
}

interface Step extends Member {
  /** null: the host runs the version already */
  found: Package | null;
}

const COME_BACK_MS = 90_000;
/**
 * One process of the new agent must be a member for this long. systemd would hide an agent that keeps
 * crashing.
 */
const STEADY_MS = 5_000;

const isSame = (one: Versioned, other: Versioned): boolean =>
  one.build !== undefined && versionText(one) === versionText(other);

/**
 * The host that answers this command comes last, since its agent reports whether the others have come back.
 */
const inOrder = (members: readonly Member[]): Step[] =>
  members
    .map((member) => ({ ...member, found: null }))
    .toSorted(({ host: a }, { host: b }) => Number(a.self) - Number(b.self) || a.name.localeCompare(b.name));

async function packageFor(
  { host, facts }: Step,
  packages: Packages,
  isGiven: boolean,
): Promise<Package | null> {
  const runs = facts.agent ?? host;
  if (!isGiven && isSame(runs, OWN_VERSION)) return null;
  if (!isGiven && isOlderVersion(OWN_VERSION.version, runs.version))
    throw badRequest(
      `${host.name} runs ${runs.version}, but this program is ${OWN_VERSION.version}: use a newer one, or pass --package`,
    );
  if (!facts.isInstalled)
    throw badRequest(
      `the agent of ${host.name} was installed with npm or runs in a container: upgrade it there, and list only the other hosts here`,
    );
  const found = await packages.get(checkMachine(host.name, facts), host.name);
  if (isSame(runs, found)) return null;
  if (!found.hasLibatomic) checkLibraries(host.name, facts);
  return found;
}

/**
 * Returns the new agent's process ids if it and the mesh see each other, or throws the reason why they do
 * not.
 */
async function examine(
  context: Context,
  { host, shell }: Step,
  found: Versioned,
  mesh: Mesh,
): Promise<string> {
  const { agent, pids } = await readFacts(shell);
  if (!agent) throw new Error('its agent does not answer');
  if (versionText(agent) !== versionText(found)) throw new Error(`it runs ${versionText(agent)}`);
  if (agent.mesh !== mesh.id) throw new Error('its agent is not in the mesh');
  const isOther = ({ id, state }: HostInfo): boolean => id !== host.id && state === 'alive';
  const view = dataOf<HostInfo[]>((await runWithAgent(shell, 'shoal hosts --json')).out) ?? [];
  if (mesh.hosts.some(isOther) && !view.some((other) => isOther(other) && other.heardMsAgo !== null))
    throw new Error('it cannot reach any other host');
  const seen = (await readMesh(context)).hosts.find(({ id }) => id === host.id);
  if (seen?.state !== 'alive') throw new Error(`its state in the mesh is ${seen?.state ?? 'left'}`);
  if (found.build !== undefined && seen.build !== undefined && !isSame(seen, found))
    throw new Error('the mesh has not seen its new agent yet');
  return pids;
}

async function untilBack(
  context: Context,
  step: Step,
  found: Versioned,
  mesh: Mesh,
  ms: number,
): Promise<void> {
  const end = performance.now() + ms;
  /** the last result of `examine`, and since when it is the same */
  let last: string | Error | null = null;
  let since = 0;
  while (true) {
    const began = performance.now();
    const pids = await examine(context, step, found, mesh).catch((error: Error) => error);
    if (pids === last && began - since >= STEADY_MS) return;
    if (pids !== last) {
      // The first good answer may come after the timeout, since a busy host answers slowly.
      if (performance.now() > end && (pids instanceof Error || typeof last === 'string')) {
        const why = pids instanceof Error ? pids.message : 'its agent keeps restarting';
        throw badRequest(`${step.host.name} has not come back with ${versionText(found)}: ${why}`);
      }
      [last, since] = [pids, performance.now()];
    }
    await sleep(1_000);
  }
}

/**
 * Returns a check that the host's paths still work, or null if some fail already. Otherwise host after host
 * could be cut off.
 */
async function notePaths({ host, shell }: Step, mesh: Mesh): Promise<(() => Promise<void>) | null> {
  const others = mesh.hosts.filter(({ id, state }) => id !== host.id && state === 'alive');
  const before = others.length > 0 && (await tryPaths(doctorOn(shell), host.name, others, () => true));
  if (!before || before.faults.length > 0) return null;
  return async () => {
    const [fault] = (await tryPaths(doctorOn(shell), host.name, others)).faults;
    if (fault) throw badRequest(`its network worked before the upgrade, and fails now: ${fault}`);
  };
}

async function upgradeAll(context: Context, steps: Step[], mesh: Mesh, ms: number): Promise<void> {
  const results = [];
  const isAnyOld = steps.some(({ found }) => found !== null);
  for (const [index, step] of steps.entries()) {
    const { host, shell, facts, found } = step;
    const wanted = found ?? facts.agent ?? host;
    try {
      shell.doing('checking the network');
      const expectPaths = found && (await notePaths(step, mesh));
      if (found) await install(context, shell, found, null);
      shell.doing('waiting for the agent to rejoin the mesh');
      // A host that has the version already may be the one at which an earlier run has stopped.
      if (isAnyOld) await untilBack(context, step, wanted, mesh, ms);
      shell.doing('checking the network');
      await expectPaths?.();
    } catch (error) {
      if (!(error instanceof CommandError)) throw error;
      const rest = steps.slice(index + 1).flatMap((later) => (later.found ? later.host.name : []));
      const untouched = rest.length > 0 ? `; not touched: ${rest.join(', ')}` : '';
      throw new CommandError({
        code: error.code,
        message: `stopped at ${host.name}: ${error.message}${untouched}`,
      });
    }
    const { version, build } = wanted;
    results.push({ host: host.name, version, build, changed: found !== null });
    const text = versionText(wanted);
    if (!context.json)
      context.say(found ? `${host.name} now runs ${text}` : `${host.name} already runs ${text}`);
  }
  if (context.json) sayJson(context, { data: results });
}

/** Asks before an upgrade begins that a member can't finish, since it is away (rule K6). */
async function confirmWithoutAway(context: Context, steps: Step[], { hosts }: Mesh): Promise<boolean> {
  const version = steps.find(({ found }) => found !== null)?.found?.version;
  const away = version === undefined ? [] : hostsLeftBehind(hosts, version);
  const names = away.filter(({ id }) => !steps.some(({ host }) => host.id === id)).map(({ name }) => name);
  if (names.length === 0) return true;
  const effect = `stops deploys until ${names.join(', ')} ${names.length > 1 ? 'are' : 'is'} back and upgraded, or removed`;
  return ask(context, effect, `This upgrade ${effect}. Continue?`);
}

/** Asks before the upgrade replaces an old proxy, since the new one drops some headers (rule E9). */
async function confirmNewProxy(context: Context, steps: Step[]): Promise<boolean> {
  const shell = steps.find(({ found, facts }) => found !== null && facts.agent)?.shell;
  if (!shell) return true;
  // This program refuses an older agent, so the host's own command asks it.
  const settings = dataOf<IngressSettings>((await runWithAgent(shell, 'shoal domain set --json')).out);
  if (!settings || !STORED_DEFAULT_PROXY_IMAGES.includes(settings.image) || settings.keptHeaders?.length)
    return true;
  const status = dataOf<StatusInfo>((await runWithAgent(shell, 'shoal status --json')).out);
  if (!status?.risks.some(({ kind }) => kind === 'old-proxy')) return true;
  const effect =
    'replaces your proxy with a Caddy that drops request headers with _ or . in their names, unless `shoal domain set --keep-headers` lists them';
  return ask(context, effect, `This upgrade ${effect}. Continue?`);
}

export function upgradeHosts(context: Context, names: string[], options: UpgradeOptions): Promise<number> {
  const { all = false, package: sources = [], user, timeout = COME_BACK_MS } = options;
  if (all === names.length > 0)
    throw new UsageError('specify either the hosts to upgrade or --all, but not both');
  return withJob(context, options, async (job) => {
    const mesh = await readMesh(context);
    let steps: Step[] = [];
    // Only a member with this program's version can give its package.
    const members = async function* (processor: Processor) {
      for (const { shell, facts } of steps)
        if (
          facts.isInstalled &&
          facts.processor === processor &&
          facts.agent &&
          isSame(facts.agent, OWN_VERSION)
        )
          yield shell;
    };
    const packages = await openPackages(job, sources, members);
    steps = inOrder(await connectToMembers(job, mesh, names, user));
    const { version } = packages;
    checkVersionMix(
      mesh.hosts,
      steps.map(({ host, facts }) => ({ id: host.id, name: host.name, version, processor: facts.processor })),
    );
    for (const step of steps) step.found = await packageFor(step, packages, sources.length > 0);
    if (
      !options.yes &&
      !((await confirmWithoutAway(context, steps, mesh)) && (await confirmNewProxy(context, steps)))
    )
      throw badRequest('nothing was changed');
    await upgradeAll(context, steps, mesh, timeout);
    return EXIT.done;
  });
}
