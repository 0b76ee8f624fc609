/** `shoal init`: makes this host the first of a new mesh. */

import { publicAddressOption } from '../arguments/public-address.ts';
import { awaitAgent } from '../client/await-agent.ts';
import { show } from '../context.ts';
import type { CommandModule } from './command.ts';

export const examples: CommandModule['examples'] = [
  ['shoal init', 'run this on the first host; the others join'],
];

export const define: CommandModule['define'] = (command, act) => {
  command.addOption(publicAddressOption()).action(({ publicAddress }: { publicAddress?: string }) =>
    act(async (context) => {
      await awaitAgent(context);
      const envelope = await context.call('POST /init', { body: { publicAddress } });
      show(context, envelope, ({ mesh, host }) => `${host} is the first host of the mesh ${mesh}`);
      if (!context.json) context.tell('to add a host: `shoal invite` prints the line to run there');
    }),
  );
};
