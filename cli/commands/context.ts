/** `shoal context ls|use|rm`: the meshes that this machine remembers, so that commands need no -H. */
import { existsSync } from 'node:fs';
import { type Context, sayJson } from '../context.ts';
import { type Contexts, changeContexts, type Remembered, readContexts } from '../contexts/store.ts';
import { CommandError } from '../failure.ts';
import { table } from '../output/table.ts';
import type { CommandModule } from './command.ts';

const NONE = 'there are no contexts yet: `shoal host add USER@HOST` makes one';

const list = (context: Context): void => {
  const { current, contexts } = readContexts(context.io.env);
  const data = contexts.map((one) => ({ ...one, current: one.name === current }));
  const rows = data.map(({ name, current: isCurrent, mesh, hosts }) => [
    isCurrent ? `${name} *` : name,
    mesh,
    hosts.join(', '),
  ]);
  if (context.json) sayJson(context, { data });
  else context.say(data.length === 0 ? NONE : table(['context', 'mesh', 'hosts'], rows, context.style));
  if (current !== null) tellOverruled(context);
};

/** A user who has chosen a context must not believe that commands go there while something else decides. */
const tellOverruled = ({ io, socket, tell }: Context): void => {
  const variable = ['SHOAL_HOST', 'SHOAL_SOCKET'].find((name) => io.env[name]);
  if (variable) tell(`note: commands use no context while ${variable} is set`);
  else if (existsSync(socket))
    tell('note: commands use no context, since this machine has an agent of its own');
};

const named = ({ contexts }: Contexts, name: string): Remembered => {
  const found = contexts.find((one) => one.name === name);
  if (found) return found;
  const known = contexts.length > 0 ? `there are ${contexts.map((one) => one.name).join(', ')}` : NONE;
  throw new CommandError({ code: 'NOT_FOUND', message: `no such context: ${name}; ${known}` });
};

const use = (context: Context, name: string): void => {
  const data = changeContexts(context.io.env, (all) => {
    const chosen = named(all, name);
    all.current = chosen.name;
    return chosen;
  });
  if (context.json) sayJson(context, { data });
  else context.say(`commands go to ${name}: ${data.hosts.join(', ')}`);
  tellOverruled(context);
};

const remove = (context: Context, name: string): void => {
  changeContexts(context.io.env, (all) => {
    all.contexts.splice(all.contexts.indexOf(named(all, name)), 1);
    // No other mesh takes its place, since the next command would change that one unasked.
    if (all.current === name) all.current = null;
  });
  if (context.json) sayJson(context, { data: { removed: name } });
  else context.say(`removed the context ${name}; its mesh runs on`);
};

export const examples: CommandModule['examples'] = [
  ['shoal context ls', 'list the meshes that this machine remembers, and their hosts'],
  ['shoal context use staging', 'send later commands to that mesh'],
];

export const define: CommandModule['define'] = (command, act) => {
  command.helpCommand('help [command]', 'show the help of a command');
  command
    .command('ls')
    .description('list the contexts; * marks the one in use')
    .action(() => act(async (context) => list(context)));
  command
    .command('use')
    .description('send later commands to the hosts of this context')
    .argument('<name>', 'name of the context')
    .action((name: string) => act(async (context) => use(context, name)));
  command
    .command('rm')
    .description('forget a context; its mesh is not touched')
    .argument('<name>', 'name of the context')
    .action((name: string) => act(async (context) => remove(context, name)));
};
