/** `shoal init`: makes this host the first of a new mesh. */

import { DEFAULT_WAIT_TIMEOUT_MS } from '../../protocol/base/wait/waiting.ts';
import { EXIT } from '../base/failure.ts';
import { awaitAgent } from '../connection/client/await-agent.ts';
import { type Context, show } from '../connection/context.ts';
import { awaitChangeover, tellShortfall, tellSlowHosts } from '../follow/wait/encryption.ts';
import { publicAddressOption } from './arguments/public-address.ts';
import { siteOption } from './arguments/site.ts';
import type { CommandModule } from './command.ts';

export const examples: CommandModule['examples'] = [
  ['shoal init', 'run this on the first host; the others join'],
  [
    'shoal init --no-encrypt',
    'leave the traffic between containers unencrypted, on a network that you trust',
  ],
];

interface Options {
  publicAddress?: string;
  site?: string;
  encrypt?: boolean;
}

async function init(context: Context, { publicAddress, encrypt, site }: Options): Promise<number> {
  await awaitAgent(context);
  const envelope = await context.call('POST /init', { body: { publicAddress, encrypt, site } });
  const later = encrypt || site ? await awaitChangeover(context, DEFAULT_WAIT_TIMEOUT_MS) : null;
  const info = later?.data;
  const network = info?.traffic === 'encrypted' ? ', whose network is encrypted' : '';
  const { freshness } = later ?? envelope;
  show(
    context,
    { ...envelope, freshness },
    ({ mesh, host }) => `${host} is the first host of the mesh ${mesh}${network}`,
  );
  if (info && !tellShortfall(context, info, true)) return EXIT.failed;
  if (info) tellSlowHosts(context, info);
  if (!context.json) context.tell('to add a host: `shoal invite` prints the command to run there');
  return EXIT.done;
}

export const define: CommandModule['define'] = (command, act) => {
  command
    .addOption(publicAddressOption())
    .addOption(siteOption())
    .option('--encrypt', 'make no mesh unless this host has WireGuard, which it needs once another one joins')
    .option('--no-encrypt', 'leave the traffic between containers of different hosts unencrypted')
    .action((options: Options) => act((context) => init(context, options)));
};
