/** `shoal service`: lists and removes services, and accepts the other spellings of `docker service`. */
import { addAliasCommand, type CommandModule, subcommand } from './command.ts';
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

export const examples: CommandModule['examples'] = [...services.examples, ...rm.examples];

const OTHER_TASKS = `
Everyday tasks have commands of their own, such as \`shoal ps\`, \`shoal logs\`,
\`shoal scale\` and \`shoal update\`. \`shoal help\` lists them.`;

export const define: CommandModule['define'] = (command, act) => {
  command.helpCommand('help [command]', 'show the help of a command');
  command.addHelpText('after', OTHER_TASKS);
  subcommand(command, 'ls', 'list the services', services, act);
  subcommand(command, 'rm', 'remove services, and keep the data in their volumes', rm, act);
  const others = { ps, logs, inspect, scale, update, restart, stop, start, history, rollback };
  for (const [name, module] of Object.entries(others)) addAliasCommand(command, name, name, module, act);
};
