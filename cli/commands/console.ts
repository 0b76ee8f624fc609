/** `shoal console`: serves the web console on this machine until Ctrl-C, or publishes it under a domain. */

import { InvalidArgumentError } from 'commander';
import { restrictedUser } from '../../protocol/base/formats/rights.ts';
import { type Context, sayJson, show, userOf } from '../connection/context.ts';
import { type AgentFlags, checkOthers, chooseAgents } from '../console/server/choose.ts';
import { DEFAULT_CONSOLE_PORT, serveConsole } from '../console/server/serve.ts';
import { untilProtected } from '../follow/domains/access-rules.ts';
import { untilServed } from '../follow/domains/wait.ts';
import { type WaitOptions, withWaitOptions } from '../follow/wait/settle.ts';
import type { CommandModule } from './command.ts';

interface Options {
  port?: number;
  readOnly?: boolean;
}

function parsePort(text: string): number {
  if (/^\d+$/.test(text) && Number(text) <= 65_535) return Number(text);
  throw new InvalidArgumentError('use a number from 1 to 65535, or 0 for any free port');
}

async function serve(
  context: Context,
  named: AgentFlags,
  { port, readOnly = false }: Options,
): Promise<void> {
  const { tell, io } = context;
  const stop = new AbortController();
  const caller = { name: userOf(io.env), right: readOnly ? 'read' : 'admin' } as const;
  const choice = await chooseAgents(context, named, caller, stop.signal);
  const { url, close } = await serveConsole({ ...choice, isReadOnly: readOnly, tell }, port);
  const ended = new Promise<void>((resolve) => {
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.once(signal, () => resolve());
  });
  if (context.json) sayJson(context, { url, host: choice.host, readOnly });
  else context.say(url);
  const user = restrictedUser(choice.user);
  const mighty = user ? `has the rights of the user ${user.name}` : 'has the rights of root on every host';
  const rights = readOnly ? 'can view the mesh and its logs' : mighty;
  tell(`Open this link in a browser on this machine. Anyone on this machine who has the link ${rights}.`);
  tell(`The console uses ${choice.host}, and runs until Ctrl-C.`);
  void checkOthers(choice, stop.signal).then((lines) => stop.signal.aborted || tell(lines.join('\n')));
  await ended;
  stop.abort();
  close();
}

async function publish(
  context: Context,
  name: string,
  options: WaitOptions & { access: string },
): Promise<number> {
  const answer = await context.call('POST /console', { body: { domain: name, rule: options.access } });
  const { domain, rule } = answer.data;
  context.tell(
    `note: everyone allowed by the access rule ${rule} can view the mesh, including the logs of all services`,
  );
  const text = `the console is at https://${domain}, read-only`;
  const served = await untilServed(context, { answer, text }, [domain], options);
  return (await untilProtected(context, ({ isConsole }) => isConsole)) || served;
}

const unpublish = async (context: Context): Promise<void> =>
  show(
    context,
    await context.call('DELETE /console', {}),
    ({ removed }) => `${removed} no longer serves the console`,
  );

export const examples: CommandModule['examples'] = [
  ['shoal console', 'print a link to the console of your mesh'],
  ['shoal console -H ssh://root@h1 -H ssh://root@h2', 'switch to h2 if h1 fails'],
  ['shoal console --read-only', 'refuse changes and shells'],
  ['shoal console publish ops.example.com --access staff', 'serve it read-only under a domain'],
];

export const define: CommandModule['define'] = (command, act) => {
  // Other commands take one agent. Here -H and --socket may be repeated, also after one before the command.
  const { H, socket } = command.parent?.opts() ?? {};
  const named: AgentFlags = { addresses: H ? [H] : [], sockets: socket ? [socket] : [] };
  command.on('option:H', (address: string) => named.addresses.push(address));
  command.on('option:socket', (path: string) => named.sockets.push(path));
  command
    .option(
      '--port <port>',
      `port on 127.0.0.1 (default: ${DEFAULT_CONSOLE_PORT}, or any free port if that one is in use)`,
      parsePort,
    )
    .option('--read-only', 'refuse changes and shells, and hide the values of all environment variables')
    .action((options: Options) => act((context) => serve(context, named, options)));
  withWaitOptions(
    command.command('publish').description('let the operator hosts serve the console, read-only'),
  )
    .argument('<domain>', 'a domain that no service uses')
    .requiredOption('--access <rule>', 'an access rule that signs people in')
    .action((name: string, options: WaitOptions & { access: string }) =>
      act((context) => publish(context, name, options)),
    );
  command
    .command('unpublish')
    .description('stop serving the console on its domain')
    .action(() => act(unpublish));
};
