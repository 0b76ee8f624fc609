/** `shoal join INVITE`: makes this host a member of a mesh. */
import { text } from 'node:stream/consumers';
import { awaitAgent } from '../await-agent.ts';
import { type Context, show } from '../context.ts';
import { UsageError } from '../failure.ts';
import type { CommandModule } from './command.ts';

export const examples: CommandModule['examples'] = [
  ['shoal join shoal1:...', 'join with the line that `shoal invite` printed'],
  ['shoal join - < invite.txt', 'read the invite from standard input, so that no list of processes shows it'],
];

const readInvite = async ({ io: { stdin } }: Context, given: string): Promise<string> => {
  if (given !== '-') return given.trim();
  const invite = stdin ? (await text(stdin)).trim() : '';
  if (invite === '') throw new UsageError('standard input has no invite: write `shoal join - < FILE`');
  return invite;
};

export const define: CommandModule['define'] = (command, act) => {
  command
    .argument('<invite>', 'the line that `shoal invite` printed on a member, or - for standard input')
    .action((given: string) =>
      act(async (context) => {
        const invite = await readInvite(context, given);
        await awaitAgent(context);
        if (context.io.stderr.isTTY) context.tell('joining ...');
        const envelope = await context.call('POST /join', { body: { invite } });
        show(context, envelope, ({ mesh, host }) => `${host} has joined the mesh ${mesh}`);
      }),
    );
};
