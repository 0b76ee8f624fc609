/** `shoal leave [--keep] [--force] [--yes]`: takes this host out of its mesh. */

import { CommandError, EXIT } from '../base/failure.ts';
import { oneLine } from '../base/output/output.ts';
import { ask } from '../connection/confirm.ts';
import { type Context, show } from '../connection/context.ts';
import { successorNote } from '../connection/contexts/advice.ts';
import type { CommandModule } from './command.ts';

/** longer than usual: the agent first stops the host's containers, which takes up to two minutes */
const DEADLINE_MS = 140_000;

export const examples: CommandModule['examples'] = [
  ['shoal leave', 'stop the containers, each within its stop_grace_period (at most 100 s), then leave'],
  ['shoal leave --keep', 'leave, but keep the containers running'],
  ['shoal leave --force', 'leave even if this is the last host, which deletes the mesh'],
];

/**
 * Tells the user how to give kept containers another resolver. Their resolver was the agent, which is now
 * gone.
 */
const NAMELESS = `The containers of this host keep running, but can no longer resolve names. Give each another resolver:
  echo nameserver ADDRESS > "$(docker inspect -f '{{.ResolvConfPath}}' CONTAINER)"`;

interface Options {
  keep?: boolean;
  force?: boolean;
  yes?: boolean;
}

/**
 * Ignores a failed request for advice, which must not keep a host from leaving. The agent may have left
 * already.
 */
const orNothing = <T>(advice: Promise<T>): Promise<T | null> =>
  advice.catch((error) => (error instanceof CommandError ? null : Promise.reject(error)));

/**
 * Returns the losses to confirm, but only at a terminal. The last host needs no question, since it refuses to
 * leave.
 */
async function lossesToConfirm(context: Context): Promise<string[]> {
  const { stdin, stderr } = context.io;
  if (context.json || !stdin?.isTTY || !stderr.isTTY) return [];
  const answer = await orNothing(context.call('GET /leave', {}));
  return answer && !answer.data.isLast ? answer.data.losses : [];
}

async function leave(context: Context, { keep, force, yes }: Options): Promise<number> {
  const losses = yes || force ? [] : await lossesToConfirm(context);
  for (const loss of losses) context.tell(`warning: ${oneLine(loss)}`);
  if (losses.length > 0 && !(await ask(context, 'causes an outage', 'Leave anyway?'))) {
    context.tell('nothing was changed');
    return EXIT.failed;
  }
  const successor = context.json ? null : await orNothing(successorNote(context));
  if (context.io.stderr.isTTY && !keep) context.tell('stopping the containers ...');
  const envelope = await context.call('POST /leave', { body: { keep, force }, deadlineMs: DEADLINE_MS });
  const { freshness } = envelope;
  freshness.warnings = freshness.warnings.filter((warning) => !losses.includes(warning));
  show(context, envelope, () => `${freshness.host} has left the mesh`);
  if (context.json) return EXIT.done;
  for (const note of envelope.data.notes ?? []) context.tell(`note: ${oneLine(note)}`);
  if (successor) context.tell(`note: ${successor}`);
  if (keep) context.tell(NAMELESS);
  return EXIT.done;
}

export const define: CommandModule['define'] = (command, act) => {
  command
    .option(
      '--keep',
      'keep the containers running; they cannot resolve names until they get another resolver',
    )
    .option('--force', 'leave even if this is the last host, which deletes the mesh')
    .option(
      '--yes',
      'do not ask before a domain goes offline, data stays behind, or only workers remain (implied by --force)',
    )
    .action((options: Options) => act((context) => leave(context, options)));
};
