/** `shoal network ls|encrypt`: lists the networks, and turns encryption between hosts on or off. */

import { Argument } from 'commander';
import type { ListedNetwork, TrafficEncryption } from '../../protocol/base/contract/encryption.ts';
import { describeMixedEncryption } from '../../protocol/base/words/encryption.ts';
import { EXIT } from '../base/failure.ts';
import { oneLine } from '../base/output/output.ts';
import { table } from '../base/output/table.ts';
import { type Context, show } from '../connection/context.ts';
import { awaitChangeover, tellShortfall, tellSlowHosts, trafficText } from '../follow/wait/encryption.ts';
import { type WaitOptions, withWaitOptions } from '../follow/wait/settle.ts';
import { withInspect } from './arguments/inspect.ts';
import type { CommandModule } from './command.ts';

/** longer than usual: the agent waits for hosts on which WireGuard was just installed */
const DEADLINE_MS = 20_000;

const ENCRYPTED: Record<TrafficEncryption, string> = { encrypted: 'yes', plain: 'no', mixed: 'partly' };

const row = ({
  name,
  traffic,
  isInternal,
  isAttachable,
  needsEncryption,
  services,
}: ListedNetwork): string[] => [
  name,
  ENCRYPTED[traffic],
  [isInternal && 'internal', isAttachable && 'attachable', needsEncryption && 'encrypted']
    .filter(Boolean)
    .join(', '),
  services.join(', '),
];

async function list(context: Context): Promise<void> {
  const envelope = await context.call('GET /networks', {});
  if (context.json) return show(context, envelope, String);
  const { data: info } = await context.call('GET /networks/encryption', {});
  show(context, envelope, (networks) =>
    [
      networks.length === 0
        ? 'no networks: each stack gets one when it is deployed'
        : table(['name', 'encrypted', 'options', 'services'], networks.map(row), context.style),
      info.traffic === 'mixed'
        ? `${trafficText(info)}: ${oneLine(describeMixedEncryption(info))}`
        : trafficText(info),
    ].join('\n'),
  );
}

async function encrypt(context: Context, isOn: boolean, { timeout, detach }: WaitOptions): Promise<number> {
  const answer = await context.call('POST /networks/encryption', { body: { isOn }, deadlineMs: DEADLINE_MS });
  const envelope = detach ? answer : { ...answer, ...(await awaitChangeover(context, timeout)) };
  show(context, envelope, trafficText);
  tellSlowHosts(context, envelope.data);
  return detach || tellShortfall(context, envelope.data, isOn) ? EXIT.done : EXIT.failed;
}

export const examples: CommandModule['examples'] = [
  ['shoal network ls', 'list the networks, and whether their traffic is encrypted'],
  ['shoal network encrypt on', 'send all traffic between containers of different hosts through WireGuard'],
];

export const define: CommandModule['define'] = (command, act) => {
  command.helpCommand('help [command]', 'show the help of a command');
  command
    .command('ls')
    .description('list the networks with their services')
    .action(() => act(list));
  withInspect(command, act, 'network', (context) => context.call('GET /networks', {}));
  withWaitOptions(command.command('encrypt'))
    .description('turn encryption between hosts on or off, and wait until all hosts have switched')
    .addArgument(new Argument('<setting>', 'on or off').choices(['on', 'off']))
    .action((setting: string, options: WaitOptions) =>
      act((context) => encrypt(context, setting === 'on', options)),
    );
};
