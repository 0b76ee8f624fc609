/** Formats a task as one line of the progress display. */
import type { TaskInfo } from '../../../protocol/base/contract/api.ts';
import { oneLine } from './output.ts';

export const taskLine = ({ name, host, state, message }: TaskInfo): string =>
  `  ${oneLine([name, host, state, message].filter((word) => word).join('  '))}`;
