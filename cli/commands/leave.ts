/** `shoal leave [--keep] [--force] [--yes]`: takes this host out of its mesh. */

import { CommandError, EXIT } from '../base/failure.ts';
import { oneLine } from '../base/output/output.ts';
import { createConsent, YES_HELP } from '../connection/consent.ts';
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

async function leave(context: Context, { keep, force, yes }: Options): Promise<number> {
  const successor = context.json ? null : await orNothing(successorNote(context));
  const consent = createConsent(context, yes);
  if (context.io.stderr.isTTY && !keep) context.tell('leaving ...');
  const envelope = await consent.send((confirm) =>
    context.call('POST /leave', { query: { confirm }, body: { keep, force }, deadlineMs: DEADLINE_MS }),
  );
  const { freshness } = envelope;
  freshness.warnings = freshness.warnings.filter((text) => !consent.wasAsked({ text }));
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
    .option('--yes', `${YES_HELP} (implied by --force)`)
    .action((options: Options) => act((context) => leave(context, options)));
};
