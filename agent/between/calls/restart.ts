/** The call `restart`: another host restarts a task. */
import { flag, object, optional, text } from '../../../protocol/base/wire/shape.ts';
import { type Core, submit } from '../../loop/core.ts';
import { commandCall } from './order.ts';

const wanted = object({ slot: text(80), keep: optional(flag), allowDowntime: optional(flag) });

export const restartCall = commandCall('restart', wanted, (member: Core, { slot, keep, allowDowntime }) =>
  submit(member, { command: 'restartTask', slot, keep, allowDowntime }),
);
