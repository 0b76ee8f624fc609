/** `shoal join INVITE`: makes this host a member of a mesh. */
import { awaitAgent } from '../await-agent.ts';
import { show } from '../context.ts';
import type { CommandModule } from './command.ts';

export const examples: CommandModule['examples'] = [
  ['shoal join shoal1:...', 'join with the line that `shoal invite` printed'],
];

export const define: CommandModule['define'] = (command, act) => {
  command.argument('<invite>', 'the line that `shoal invite` printed on a member').action((invite: string) =>
    act(async (context) => {
      await awaitAgent(context);
      if (context.io.stderr.isTTY) context.tell('joining ...');
      const envelope = await context.call('POST /join', { body: { invite: invite.trim() } });
      show(context, envelope, ({ mesh, host }) => `${host} has joined the mesh ${mesh}`);
    }),
  );
};
