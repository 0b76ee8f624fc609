/**
 * Names the services of a stack that a deploy leaves out: those that have left the file, and those of
 * inactive profiles.
 */
import { shoalCommand } from '../../../protocol/base/text/shell-word.ts';
import type { Loaded } from '../../compose/load.ts';
import type { Context } from '../../connection/context.ts';
import { type AnyFinding, notesOf, tellFindings } from '../../follow/findings.ts';
import type { Deploy } from './request.ts';

type Inactive = Loaded['inactive'];

/** Services that the deploy did not send go on running, since another file or profile may deploy them. */
export function tellLeftovers(
  context: Context,
  names: readonly string[],
  inactive: Inactive,
  flag: string | null = '--prune',
  isVerbose = true,
): void {
  const kept = names.filter((name) => inactive.has(name));
  const gone = names.filter((name) => !inactive.has(name));
  const staying = kept.map(
    (name) => `${name} stays as it is, because its profile ${inactive.get(name)} is not active`,
  );
  tellFindings(context, notesOf('inactive-profile', staying, 'info'), isVerbose);
  if (gone.length === 0) return;
  const [are, run, them] = gone.length === 1 ? ['is', 'runs', 'it'] : ['are', 'run', 'them'];
  // `--prune` would remove the services of inactive profiles too.
  const how =
    flag !== null && (kept.length === 0 || flag !== '--prune')
      ? `repeat the command with ${flag}`
      : `run \`${shoalCommand('service', 'rm', ...gone)}\``;
  const text = `${gone.join(', ')} ${are} no longer in the file but still ${run}: ${how} to remove ${them}`;
  tellFindings(context, notesOf('not-in-file', [text]));
}

/** Unlike Compose's `--remove-orphans`, `--prune` also removes the services of inactive profiles. */
export async function prunedProfiles({
  context,
  body,
  loaded: { stack, inactive },
}: Deploy): Promise<AnyFinding[]> {
  if (!body.prune || body.alsoInFile || inactive.size === 0) return [];
  const { data } = await context.call('GET /services', {});
  const texts = data
    .filter((one) => one.stack === stack && inactive.has(one.name))
    .map(
      ({ name }) =>
        `--prune removes ${name}, which is still in the file, because its profile ${inactive.get(name)} is not active`,
    );
  return notesOf('inactive-profile', texts);
}
