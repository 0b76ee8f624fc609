/** `shoal start NAME...`: starts what `shoal stop` has stopped, and waits until it runs. */
import type { Context } from '../connection/context.ts';
import { type ReleaseOptions, withScaleOptions } from '../follow/wait/settle.ts';
import { type CommandModule, STACKS } from './command.ts';
import { followAll } from './update.ts';

export async function startAll(context: Context, names: string[], options: ReleaseOptions): Promise<number> {
  const answer = await context.call('POST /start', { body: { names } });
  const envelope = { ...answer, data: answer.data.map(({ result }) => result) };
  return followAll(context, answer.data, options, envelope);
}

export const examples: CommandModule['examples'] = [
  ['shoal start shop', 'start a stack in the order of depends_on; finished jobs do not run again'],
  ['shoal start shop_web', 'start one service, and the stopped ones that it depends on'],
];

export const define: CommandModule['define'] = (command, act) => {
  withScaleOptions(command)
    .argument('<names...>', STACKS)
    .action((names: string[], options: ReleaseOptions) =>
      act((context) => startAll(context, names, options)),
    );
};
