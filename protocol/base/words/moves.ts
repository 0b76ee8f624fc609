/** Describes what a move has copied, and what is left on a drained host. */

import type { HostInfo } from '../contract/hosts.ts';
import type { DrainRemainder, MoveProgressLine } from '../contract/moves.ts';
import type { VolumeInfo } from '../contract/volume-info.ts';
import type { WhatIfCase } from '../contract/whatif.ts';
import { formatBytes } from '../text/bytes.ts';
import { shoalCommand } from '../text/shell-word.ts';

export const MIN_MOVE_BANDWIDTH = 65_536;
/** The target of a broken move keeps what has arrived for this long. */
export const PARTIAL_MOVE_KEPT_HOURS = 24;

const STAGES = { first: 'copying', changes: 'copying the changes of', stopped: 'copying the rest of' };

export function describeMoveProgress(copied: MoveProgressLine['copied']): string {
  const { volume, stage, to, doneBytes = 0, totalBytes, bytesPerSecond } = copied;
  const done = totalBytes
    ? `${formatBytes(Math.min(doneBytes, totalBytes))} of ${formatBytes(totalBytes)}`
    : `${formatBytes(copied.bytes)} sent`;
  return `${STAGES[stage]} ${volume}${to ? ` to ${to}` : ''}: ${done}${bytesPerSecond ? `, ${formatBytes(bytesPerSecond)}/s` : ''}`;
}

/** Says what a move that broke off after this progress has left on its target; null if nothing. */
export const partialMoveMessage = (copied: MoveProgressLine['copied'] | undefined): string | null =>
  copied?.isKept
    ? `${copied.to} keeps the data copied so far for ${PARTIAL_MOVE_KEPT_HOURS} hours, so the same command resumes from there; \`${shoalCommand('volume', 'rm', copied.volume, '--host', copied.to ?? 'HOST')}\` deletes it`
    : null;

/** True if a move has failed because it filled the target's disk. The target then keeps nothing. */
export const isNoSpaceError = (why: string): boolean => /no space/i.test(why);

export const describeDrainRemainder = ({ tasks, containers }: DrainRemainder): string =>
  tasks.length > 0
    ? `${tasks.length} still to move (${tasks.map(({ name }) => name).join(', ')})`
    : containers === null
      ? 'the number of its remaining containers is not known yet'
      : `${containers} container${containers === 1 ? ' is still stopping' : 's are still stopping'}`;

export const isDrainComplete = ({ tasks, containers }: DrainRemainder): boolean =>
  tasks.length === 0 && containers === 0;

/** A report may be this much older than its arrival. */
const REPORT_LAG_MS = 1_500;
/** timeout for a new report, since not every host hears from every other */
const REPORT_MS = 5_000;

/**
 * Returns the number of containers on a host, or null until a load report has come that was made during the
 * wait. An older report may lack containers that have just started, and an agent that has just started has no
 * report. A host that is down counts as empty, since its containers cannot be listed.
 */
export function containerCountOn({ state, self, load }: HostInfo, waitedMs: number): number | null {
  if (!['alive', 'unknown', 'suspect'].includes(state)) return 0;
  if (load && (self || load.containers > 0 || load.ageMs + REPORT_LAG_MS <= waitedMs)) return load.containers;
  return waitedMs < REPORT_MS ? null : 0;
}

export const drainRemainderLines = (left: DrainRemainder, host: string): string[] => [
  `${host}: ${describeDrainRemainder(left)}`,
  ...left.tasks.map(
    (task) => `  ${[task.name, task.host, task.state, task.message].filter((word) => word).join('  ')}`,
  ),
];

/** An untouched anonymous volume stays behind. */
const tiesTasks = ({ isRemote, unnamed }: VolumeInfo): boolean =>
  !isRemote && (!unnamed || unnamed.isDatabase === true);

/** Returns the volumes that bind tasks to this host. */
export const volumesUsedOn = (volumes: readonly VolumeInfo[], host: string): VolumeInfo[] =>
  volumesMovedByDrain(volumes, host).filter(({ usedBy }) => usedBy.length > 0);

/** Returns the volumes that a drain with data takes along, also those of services that are scaled to 0. */
export const volumesMovedByDrain = (volumes: readonly VolumeInfo[], host: string): VolumeInfo[] =>
  volumes.filter((one) => one.hostId === host && one.services.length > 0 && tiesTasks(one));

/**
 * Names the tasks that wait until the host is active again, and what would move them. `isHeld` is true for a
 * volume that cannot move because of an update (rule D20).
 */
export function pinnedTaskLines(
  volumes: readonly VolumeInfo[],
  { id, name: host }: HostInfo,
  isHeld: (volume: string) => boolean,
): string[] {
  const staying = volumesUsedOn(volumes, id);
  const lines = staying.map(({ name, usedBy, unnamed }) => {
    const advice = isHeld(name)
      ? 'it cannot move while an update to other volumes has not succeeded'
      : `\`${shoalCommand('volume', 'move', name, '--to', 'HOST')}\` moves it`;
    return `${usedBy.join(', ')} stops, since its data is in ${unnamed?.path ?? name} on ${host}: ${advice}`;
  });
  const drain = `\`${shoalCommand('host', 'drain', host, '--with-data')}\``;
  if (staying.some(({ name }) => isHeld(name)))
    lines.push(
      `to move the data, run \`${shoalCommand('host', 'activate', host)}\`, roll back or deploy a working release, and then run ${drain}`,
    );
  else if (staying.length > 0) lines.push(`${drain} moves all of them`);
  return lines;
}

/**
 * Lists the warnings of `whatif` about a drain. Tasks that wait for their data are left to `pinnedTaskLines`.
 */
export function drainWarnings({ tasks, dark, notes }: WhatIfCase): string[] {
  const unplaced = tasks.filter(({ outcome }) => outcome === 'no-host');
  const unserved = dark.filter(({ isBrief }) => !isBrief);
  return [
    ...unplaced.map(({ task, why }) => `${task} would find no host: ${why}`),
    ...unserved.map(({ type, name }) => `the ${type} ${name} would have no task`),
    ...notes,
  ];
}
