/** `shoal join INVITE`: makes this host a member of a mesh. */

import { text } from 'node:stream/consumers';
import { EXIT, isOfKind, UsageError } from '../base/failure.ts';
import { oneLine } from '../base/output/output.ts';
import { awaitAgent } from '../connection/client/await-agent.ts';
import { type Context, show } from '../connection/context.ts';
import { publicAddressOption } from './arguments/public-address.ts';
import { siteOption } from './arguments/site.ts';
import type { CommandModule } from './command.ts';

/** longer than usual: the agent waits up to three minutes for a busy member */
const DEADLINE_MS = 250_000;
/** The agent has given up by this time, unless a member is busy. */
const LONG_MS = 20_000;

interface Options {
  publicAddress?: string;
  site?: string;
  force?: boolean;
}

export const examples: CommandModule['examples'] = [
  ['shoal join shoal1:...', 'join with the invite that `shoal invite` printed'],
  ['shoal join shoal1:... --site home', 'join from behind a home router'],
  ['shoal join - < invite.txt', 'read the invite from standard input, to keep it out of the process list'],
];

const readInvite = async ({ io: { stdin } }: Context, given: string): Promise<string> => {
  if (given !== '-') return given.trim();
  const invite = stdin ? (await text(stdin)).trim() : '';
  if (invite === '') throw new UsageError('there is no invite on standard input: use `shoal join - < FILE`');
  return invite;
};

const showRepeated = async (context: Context, { publicAddress, site }: Options): Promise<void> => {
  const ping = await context.call('GET /ping', {});
  const { mesh, host, id } = ping.data;
  show(
    context,
    { ...ping, data: { mesh, host, id, notes: [] } },
    () => `${host} is already a member of the mesh ${mesh}`,
  );
  if (site) context.tell('warning: --site changes nothing on a member');
  if (publicAddress) context.tell('warning: --public-address changes nothing on a member');
};

const join = async (
  context: Context,
  given: string,
  { publicAddress, force, site }: Options,
): Promise<number> => {
  const body = { invite: await readInvite(context, given), publicAddress, force, site };
  await awaitAgent(context);
  if (context.io.stderr.isTTY) context.tell('joining ...');
  const late = setTimeout(
    () => context.tell('still joining: waiting up to 3 minutes for busy hosts to answer'),
    LONG_MS,
  );
  const envelope = await context
    .call('POST /join', { body, deadlineMs: DEADLINE_MS })
    .catch((error: unknown) => {
      if (isOfKind(error, 'already-joined')) return null;
      throw error;
    })
    .finally(() => clearTimeout(late));
  if (envelope === null) {
    await showRepeated(context, { publicAddress, site });
    return EXIT.done;
  }
  show(
    context,
    envelope,
    ({ mesh, host, address }) =>
      `${host} has joined the mesh ${mesh}${address ? ` with the address ${address}` : ''}`,
  );
  if (site && !context.json)
    context.tell(`${envelope.data.host} is at the site ${site}, and encryption is on`);
  for (const note of envelope.data.notes ?? []) context.tell(`warning: ${oneLine(note)}`);
  if (!envelope.data.awaitsHandshake || force) return EXIT.done;
  context.tell(`shoal: ${envelope.data.host} is a member, but gets no tasks until its tunnel is up`);
  return EXIT.failed;
};

export const define: CommandModule['define'] = (command, act) => {
  command
    .argument(
      '<invite>',
      'the invite that `shoal invite` printed on a host of the mesh, or - for standard input',
    )
    .addOption(publicAddressOption())
    .addOption(siteOption())
    .option(
      '--force',
      'join even if a running host of the mesh cannot be reached, or UDP heartbeats do not get through',
    )
    .action((given: string, options: Options) => act((context) => join(context, given, options)));
};
