/** Judges the restart of a task, for the command line and the console. */
import type { TaskInfo } from '../../../protocol/base/contract/services.ts';

export const isRestartable = ({ state }: TaskInfo): boolean => state === 'running' || state === 'unhealthy';

export const hasRestarted = (before: TaskInfo, now: TaskInfo): boolean =>
  now.state === 'running' && now.containerId !== before.containerId;

export const notRestartedText = ({ name }: TaskInfo): string =>
  `${name} has no new container yet: \`shoal why ${name}\` shows the reason; later tasks were not restarted`;
