/** Judges the restart of a task, for the command line and the console. */

import type { TaskInfo } from '../../../protocol/base/contract/services.ts';
import { shoalCommand } from '../../../protocol/base/text/shell-word.ts';

export const isRestartable = ({ state }: TaskInfo): boolean => state === 'running' || state === 'unhealthy';

/** Sorts unhealthy replicas first, since the restart of a healthy one would wait for them. */
export const unhealthyFirst = (a: TaskInfo, b: TaskInfo): number =>
  Number(a.state === 'running') - Number(b.state === 'running');

export const hasRestarted = (before: TaskInfo, now: TaskInfo): boolean =>
  now.state === 'running' &&
  (now.containerId !== before.containerId || now.resumed?.turn !== before.resumed?.turn);

export const notRestartedText = ({ name }: TaskInfo): string =>
  `${name} has not restarted yet: \`${shoalCommand('why', name)}\` shows the reason; later tasks were not restarted`;

export const recreatedNote = ({ name, host }: TaskInfo): string =>
  `note: ${name} could not keep its container, so it has a new one on ${host}, without the files outside its volumes`;

/** A program with a broken configuration runs for a moment before it exits, even if it has a health check. */
export const RESTART_WATCH = { monitorMs: 5_000, watchesAll: true };
