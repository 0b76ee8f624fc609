/** The call `restart`: another host restarts a task. */
import { flag, object, optional, text } from '../../../protocol/base/wire/shape.ts';
import { type Core, submitCommand } from '../../loop/core.ts';
import { commandCall } from './order.ts';

const wanted = object({ slot: text(80), keep: optional(flag), allowDowntime: optional(flag) });

export const restartTaskCall = commandCall('restart', wanted, (member: Core, { slot, keep, allowDowntime }) =>
  submitCommand(member, { command: 'restartTask', slot, keep, allowDowntime }),
);
