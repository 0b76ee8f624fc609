/** `shoal service`: the spellings of `docker service`. */
import { type CommandModule, spelling } from './command.ts';
import * as history from './history.ts';
import * as inspect from './inspect.ts';
import * as logs from './logs.ts';
import * as ps from './ps.ts';
import * as restart from './restart.ts';
import * as rm from './rm.ts';
import * as rollback from './rollback.ts';
import * as scale from './scale.ts';
import * as services from './services.ts';
import * as start from './start.ts';
import * as stop from './stop.ts';
import * as update from './update.ts';

export const examples: CommandModule['examples'] = [
  ['shoal service ls', 'list all services'],
  ['shoal service scale shop_web=3', 'run three tasks'],
];

export const define: CommandModule['define'] = (command, act) => {
  command.helpCommand('help [command]', 'show the help of a command');
  spelling(command, 'ls', 'services', services, act);
  const others = { ps, logs, inspect, scale, update, restart, stop, start, history, rollback, rm };
  for (const [name, module] of Object.entries(others)) spelling(command, name, name, module, act);
};
