/** Words for a service or stack that an operator has stopped. */
import { shoalCommand } from '../text/shell-word.ts';

export const stoppedMessage = (name: string): string =>
  `${name} is stopped: \`${shoalCommand('start', name)}\` starts it`;

export const tasksStoppedMessage = (mayRunOn: readonly string[]): string =>
  mayRunOn.length === 0
    ? 'all tasks have stopped'
    : `the tasks have stopped on all reachable hosts; on ${mayRunOn.join(', ')} they may keep running until the agent is back`;
