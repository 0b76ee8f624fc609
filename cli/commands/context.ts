/** `shoal context ls|add|use|rm`: the meshes that this machine remembers, so that commands need no -H. */

import { existsSync } from 'node:fs';
import { badRequest, CommandError } from '../base/failure.ts';
import { table } from '../base/output/table.ts';
import { createClient } from '../connection/client/client.ts';
import type { AgentTransport } from '../connection/client/transport.ts';
import { type Context, sayJson } from '../connection/context.ts';
import { learnOperators } from '../connection/contexts/operators.ts';
import {
  type Contexts,
  changeContexts,
  readContexts,
  rememberHost,
  type SavedContext,
} from '../connection/contexts/store.ts';
import { readSshAddress } from '../connection/ssh/address.ts';
import { sshTransport } from '../connection/ssh/transport.ts';
import type { CommandModule } from './command.ts';

const NONE = 'there are no contexts yet: `shoal host add USER@HOST` creates one';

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

/**
 * Notes that a variable or a local agent overrides the chosen context, so that the user knows where commands
 * go.
 */
const tellOverruled = ({ io, socket, tell }: Context): void => {
  const variable = ['SHOAL_HOST', 'SHOAL_SOCKET'].find((name) => io.env[name]);
  if (variable) tell(`note: commands ignore contexts while ${variable} is set`);
  else if (existsSync(socket))
    tell('note: commands ignore contexts, since this machine has an agent of its own');
};

const named = ({ contexts }: Contexts, name: string): SavedContext => {
  const found = contexts.find((one) => one.name === name);
  if (found) return found;
  const known = contexts.length > 0 ? `there are ${contexts.map((one) => one.name).join(', ')}` : NONE;
  throw new CommandError({ code: 'NOT_FOUND', message: `no such context: ${name}; ${known}` });
};

/** Returns the mesh of a host, or why the host cannot be asked. */
async function meshAt(way: AgentTransport): Promise<string | null | CommandError> {
  try {
    return (await createClient(way).call('GET /ping', {})).data.mesh;
  } catch (error) {
    if (error instanceof CommandError) return error;
    throw error;
  }
}

/**
 * Asks each host for its mesh, since a context must lead to one mesh only. One answer is enough, so that a
 * dead host stops no CI job. Later commands check the mesh of each host that they use.
 */
async function remember(context: Context, addresses: string[], ways: AgentTransport[]): Promise<void> {
  const { env } = context.io;
  const answers = await Promise.all(ways.map(meshAt));
  const failures = answers.filter((answer) => answer instanceof CommandError);
  if (failures.length === answers.length) throw failures[0];
  const [mesh, ...others] = new Set(answers.filter((answer) => !(answer instanceof CommandError)));
  if (typeof mesh !== 'string' || others.length > 0)
    throw badRequest('these hosts are not all members of one mesh: list only hosts of the same mesh');
  for (const { message } of failures) context.tell(`warning: ${message}`);
  const reached = addresses.filter((_, index) => answers[index] === mesh);
  const silent = addresses.filter((address) => !reached.includes(address));
  const [name = ''] = [...reached, ...silent].map((address) => rememberHost(env, mesh, address));
  const at = answers.indexOf(mesh);
  await learnOperators(createClient(ways[at]!), addresses[at]!, named(readContexts(env), name), env);
  use(context, name);
}

async function add(context: Context, addresses: string[]): Promise<void> {
  const ways = addresses.map((address) =>
    sshTransport(readSshAddress(address, 'the address'), context.io.env),
  );
  try {
    await remember(context, addresses, ways);
  } finally {
    for (const way of ways) way.close();
  }
}

const use = (context: Context, name: string): void => {
  const data = changeContexts(context.io.env, (all) => {
    const chosen = named(all, name);
    all.current = chosen.name;
    return chosen;
  });
  if (context.json) sayJson(context, { data });
  else context.say(`commands now go to ${name}: ${data.hosts.join(', ')}`);
  tellOverruled(context);
};

const remove = (context: Context, name: string): void => {
  changeContexts(context.io.env, (all) => {
    all.contexts.splice(all.contexts.indexOf(named(all, name)), 1);
    // Do not switch to another context: the next command would change a mesh that the user has not chosen.
    if (all.current === name) all.current = null;
  });
  if (context.json) sayJson(context, { data: { removed: name } });
  else context.say(`removed the context ${name}; its mesh keeps running`);
};

export const examples: CommandModule['examples'] = [
  ['shoal context ls', 'list the meshes that this machine remembers, and their hosts'],
  ['shoal context add ssh://shoal@h1 ssh://shoal@h2', 'use h2 when h1 does not answer'],
  ['shoal context use staging', 'send later commands to that mesh'],
];

export const define: CommandModule['define'] = (command, act) => {
  command.helpCommand('help [command]', 'show the help of a command');
  command
    .command('ls')
    .description('list the contexts; * marks the one in use')
    .action(() => act(async (context) => list(context)));
  command
    .command('add')
    .description('save the hosts of a mesh as a context, and send later commands there')
    .argument('<address...>', 'ssh://USER@HOST')
    .action((addresses: string[]) => act((context) => add(context, addresses)));
  command
    .command('use')
    .description('send later commands to the hosts of this context')
    .argument('<name>', 'name of the context')
    .action((name: string) => act(async (context) => use(context, name)));
  command
    .command('rm')
    .description('remove a context from this machine, without changing its mesh')
    .argument('<name>', 'name of the context')
    .action((name: string) => act(async (context) => remove(context, name)));
};
