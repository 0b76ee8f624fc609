/** `shoal clone STACK NAME`: starts an isolated copy of a stack with its data, and waits until it runs. */

import { Option } from 'commander';
import { CLONE_SOURCES, type CloneOptions } from '../../protocol/base/contract/clones.ts';
import { shoalCommand } from '../../protocol/base/text/shell-word.ts';
import { EXIT } from '../base/failure.ts';
import { type Context, sayJson, tellFreshness } from '../connection/context.ts';
import { tellClone } from '../follow/clone.ts';
import { showOperation } from '../follow/operation.ts';
import { type ReleaseOptions, settle, withScaleOptions } from '../follow/wait/settle.ts';
import { withCloneOptions } from './arguments/clone-options.ts';
import type { CommandModule } from './command.ts';

type Options = CloneOptions & ReleaseOptions;

async function clone(context: Context, stack: string, as: string, options: Options): Promise<number> {
  const { from, without, empty, detach } = options;
  const lines = context.operation('POST /stacks/:stack/clone', {
    params: { stack },
    body: { as, from, without, empty },
  });
  const answer = await showOperation(context, lines, { cancels: () => true });
  const { services, ...data } = answer.data;
  if (!context.json) {
    tellClone(context, data);
    context.say(
      `${as} is a clone of ${stack}: its services can reach only each other and DNS. Remove it with \`${shoalCommand('stack', 'rm', as)}\``,
    );
    tellFreshness(context, answer.freshness);
  }
  if (!detach) return settle(context, services, options, { ...answer, data });
  if (context.json) sayJson(context, { ...answer, data });
  return EXIT.done;
}

export const examples: CommandModule['examples'] = [
  ['shoal clone shop staging', 'start a copy of shop with its current data'],
  ['shoal clone shop old --from backup --without proxy', 'start a copy from the last backup'],
];

export const define: CommandModule['define'] = (command, act) => {
  command
    .argument('<stack>', 'the stack to copy')
    .argument('<name>', 'name of the new stack')
    .addOption(new Option('--from <source>', 'source of the data (default: live)').choices(CLONE_SOURCES));
  withScaleOptions(withCloneOptions(command)).action((stack: string, as: string, options: Options) =>
    act((context) => clone(context, stack, as, options)),
  );
};
