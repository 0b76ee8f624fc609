/**
 * Undoes a replacement: the whole new stack ends first, and only then does the Compose project start again
 * (rule D17).
 */

import { CONFIRM_ALL } from '../../../protocol/base/failures/consent.ts';
import { slotService } from '../../../protocol/base/slot.ts';
import { liveHosts } from '../../../protocol/membership/verdict/view.ts';
import {
  type ComposeContainer,
  containerNamesText,
  runningInStartOrder,
} from '../../../protocol/model/volumes/compose-project.ts';
import { oneLineOf } from '../../base/system/error-text.ts';
import { retry } from '../../base/waiting.ts';
import type { OnProgress } from '../../between/operations/operation.ts';
import type { DockerApi } from '../../drivers/engine/docker/connection.ts';
import { submitCommand } from '../../loop/core.ts';
import {
  expectPortsFree,
  isHealthStarting,
  readComposeContainers,
  setRestartPolicy,
  startComposeContainer,
  stopComposeContainer,
} from './containers.ts';
import { askForComposeCounts, hostNamesText, hostsWithContainers } from './find.ts';
import type { ComposeJournalEntry, ComposeReplaceContext } from './journal.ts';

const AGAIN_MS = 500;
/**
 * Timeout for a host that does not say whether its tasks have ended, for the start of a container, and for
 * its first health check.
 */
const TIMEOUT_MS = 60_000;

/** Returns the state in which it leaves the project, in words. Rejects only if the agent ends. */
export async function undoComposeReplacement(
  member: ComposeReplaceContext,
  docker: DockerApi,
  entry: ComposeJournalEntry,
  report: OnProgress,
): Promise<string> {
  const { stack } = entry;
  const when = (error: unknown): boolean => {
    report({ progress: [oneLineOf(error)] });
    return true;
  };
  const insist = <T>(action: () => Promise<T>, forMs = Infinity) =>
    retry(action, { everyMs: AGAIN_MS, forMs, signal: member.closing, when });
  const present = await insist(() => readComposeContainers(docker, stack));
  const containers = entry.containers.filter(({ id }) => present.some((one) => one.id === id));
  if (containers.length === 0) return "the stack is kept, because Compose's containers have been removed";
  report({ step: `removing the stack ${stack}` });
  const since = performance.now();
  await insist(async () => {
    await removeStack(member, stack);
    await expectEnded(member, stack, performance.now() - since < TIMEOUT_MS);
  });
  const faults: string[] = [];
  const attempt = (container: ComposeContainer, action: () => Promise<unknown>) =>
    insist(action, TIMEOUT_MS).catch((error) => {
      member.closing.throwIfAborted();
      faults.push(`${container.name}: ${oneLineOf(error)}`);
    });
  // The engine goes on with a stop that an earlier agent has asked for, and would end a container that looks
  // as if it still ran.
  const stopping = containers.filter(({ id }) => entry.stopping.includes(id));
  await Promise.all(stopping.map((one) => attempt(one, () => stopComposeContainer(docker, one))));
  await Promise.all(containers.map((one) => attempt(one, () => setRestartPolicy(docker, one, one.policy))));
  const start = (one: ComposeContainer) =>
    expectPortsFree(docker, one).then(() => startComposeContainer(docker, one));
  for (const group of runningInStartOrder(containers)) {
    report({ step: `starting ${containerNamesText(group)}` });
    await Promise.all(group.map((one) => attempt(one, () => start(one))));
    await Promise.all(
      group.map((one) => insist(() => expectChecked(docker, one), TIMEOUT_MS).catch(() => null)),
    );
  }
  const gone = entry.containers.filter((one) => one.isRunning && !containers.includes(one));
  faults.push(...gone.map(({ name }) => `${name} has been removed`));
  return faults.length === 0
    ? `the stack was removed, and the Compose project ${stack} is running again`
    : `the stack was removed, but not all of the Compose project is running again: run \`docker compose up -d\` (${faults.join('; ')})`;
}

async function removeStack(member: ComposeReplaceContext, stack: string): Promise<void> {
  if (!member.loop.read(({ local }) => local.hasInventory)) throw new Error('the agent is still starting');
  const isThere = member.loop.read(({ services }) =>
    [...services.values()].some((one) => one.stack === stack),
  );
  if (isThere) await submitCommand(member, { command: 'removeStack', stack, confirm: CONFIRM_ALL });
}

/**
 * Throws while a task of the stack may run. This host has the data, so it must answer. Other hosts must
 * answer only if `awaitsAll` is true.
 */
async function expectEnded(member: ComposeReplaceContext, stack: string, awaitsAll: boolean): Promise<void> {
  const { self, live, isStartingOne } = member.loop.read((state) => ({
    self: state.self,
    live: liveHosts(state),
    // The engine does not list a container that is still being created.
    isStartingOne: [...state.local.work.values()].some(
      ({ phase, slot }) => phase === 'starting' && !state.services.has(slotService(slot)),
    ),
  }));
  const asked = await askForComposeCounts(member, stack, [...new Set([self, ...live])]);
  const silent = asked.filter((one) => 'reason' in one && (awaitsAll || one.host === self));
  const hosts = [
    ...hostsWithContainers(asked, 'tasks'),
    ...silent.map(({ host }) => host),
    ...(isStartingOne ? [self] : []),
  ];
  if (hosts.length > 0)
    throw new Error(`waiting for the tasks to stop on ${hostNamesText(member, [...new Set(hosts)])}`);
}

async function expectChecked(docker: DockerApi, container: ComposeContainer): Promise<void> {
  if (await isHealthStarting(docker, container))
    throw new Error(`waiting for the health check of ${container.name}`);
}
