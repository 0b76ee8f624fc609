/** The call `restart`: another host restarts a task. */
import { flag, object, optional, text } from '../../../protocol/base/wire/shape.ts';
import { type Core, commandAt } from '../../loop/core.ts';
import { order } from './order.ts';

const wanted = object({ slot: text(80), keep: optional(flag), allowDowntime: optional(flag) });

export const restartCall = order('restart', wanted, (member: Core, { slot, keep, allowDowntime }) =>
  commandAt(member, { command: 'restartTask', slot, keep, allowDowntime }),
);
