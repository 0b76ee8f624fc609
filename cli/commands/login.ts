/**
 * `shoal login [REGISTRY]`: stores the login for a private registry, encrypted, for the pulls of all hosts.
 */
import { buffer } from 'node:stream/consumers';
import { tellIfExposed } from '../actions/files/exposed.ts';
import { expiryWarning } from '../actions/files/login-expiry.ts';
import { askHidden, askText } from '../actions/files/read.ts';
import { UsageError } from '../base/failure.ts';
import { type Context, show } from '../connection/context.ts';
import { DEFAULT_REGISTRY, registryName } from './arguments/registry.ts';
import type { CommandModule } from './command.ts';

interface Options {
  username?: string;
  passwordStdin?: boolean;
}

const passwordOf = async (context: Context, { passwordStdin }: Options): Promise<string> => {
  const { stdin } = context.io;
  if (!passwordStdin) return askHidden(context, 'Password');
  if (!stdin) throw new UsageError('there is no standard input to read the password from');
  return (await buffer(stdin)).toString().replace(/\r?\n$/, '');
};

const login = async (context: Context, registry: string, options: Options): Promise<void> => {
  if (options.passwordStdin && options.username === undefined)
    throw new UsageError('--password-stdin needs --username');
  const username = options.username ?? (await askText(context, `User name for ${registry}`));
  const password = await passwordOf(context, options);
  if (username === '' || password === '') throw new UsageError('a login needs a user name and a password');
  const body = { registry, username, password };
  const envelope = await context.call('POST /logins', { body });
  const { unchecked } = envelope.data;
  if (unchecked !== null)
    context.tell(`note: the login was stored without being verified, since ${unchecked}`);
  tellIfExposed(context, envelope.data);
  const warning = expiryWarning(registry, username, password);
  if (warning) context.tell(`warning: ${warning}`);
  show(context, envelope, () => `all hosts pull from ${registry} as ${username}`);
};

export const examples: CommandModule['examples'] = [
  ['shoal login registry.example.org', 'ask for user name and password'],
  ['shoal login ghcr.io -u ann --password-stdin < token', 'read the password or token from a file'],
];

export const define: CommandModule['define'] = (command, act) => {
  command
    .argument('[registry]', 'name of the registry, with its port if it has one', DEFAULT_REGISTRY)
    .option('-u, --username <name>', 'user name')
    .option('--password-stdin', 'read the password from standard input')
    .action((registry: string, options: Options) =>
      act((context) => login(context, registryName(registry), options)),
    );
};
