/** `shoal deploy --replace-compose`: asks the agent to replace a Compose project, and shows what it does. */

import type { DeployPlan, DeployResult } from '../../../protocol/base/contract/api.ts';
import type { ProjectFolder } from '../../../protocol/base/contract/local-files.ts';
import type { Replacement, ReplaceRequest } from '../../../protocol/base/contract/operations.ts';
import { badRequest, EXIT } from '../../base/failure.ts';
import type { Loaded } from '../../compose/load.ts';
import { ask } from '../../connection/confirm.ts';
import { type Context, sayJson } from '../../connection/context.ts';
import { showOperation } from '../../follow/operation.ts';
import { planText } from './dry-run.ts';

/** Compose's containers see what the server writes to a read-only folder, such as dumps or certificates. A copy would hide that. */
export async function confirmCopies(
  context: Context,
  { folderPaths, filePaths }: Loaded,
  live: readonly ProjectFolder[],
  { yes, dryRun }: { yes?: boolean; dryRun?: boolean },
): Promise<void> {
  const copied = [...folderPaths.keys()].filter((key) => !live.some((folder) => folder.key === key));
  const paths = copied.map((key) => filePaths.get(key));
  if (paths.length === 0 || yes) return;
  const what = `gives the containers a copy of ${paths.join(', ')}, which only a deploy updates (if a folder changes between deploys, write its absolute path in the compose file)`;
  if (dryRun || context.json || !context.io.stdin?.isTTY) context.tell(`note: this ${what}`);
  else if (!(await ask(context, what, `This ${what}. Continue?`))) throw badRequest('nothing was changed');
}

const anonymousLines = ({ unnamed }: Replacement, verb: string): string[] =>
  unnamed.map(
    ({ task, path, volume }) => `${task} ${verb} the anonymous volume ${volume.slice(0, 12)} at ${path}`,
  );

const dryText = (context: Context, stack: string, data: Replacement): string =>
  [
    `These containers of the Compose project ${stack} on ${data.host} would stop, in this order:`,
    ...data.stopped.map((name) => `  ${name}`),
    ...anonymousLines(data, 'would take over'),
    '',
    planText(data.services as DeployPlan[], context.style),
  ].join('\n');

export const replaceCompose = async (
  context: Context,
  body: ReplaceRequest,
  isDetached: boolean,
  tableOf: (results: readonly DeployResult[]) => string,
): Promise<number> => {
  const lines = context.operation('POST /deploy/replace-compose', { body });
  const envelope = await showOperation(context, lines, { isDetached });
  if (!envelope) {
    if (context.json) sayJson(context, { data: [], converged: false });
    else context.say(`the replacement continues: \`shoal ps ${body.stack}\` shows its progress`);
    return EXIT.done;
  }
  const { data } = envelope;
  const { services, ...replaced } = data;
  const outcome = body.dryRun ? {} : { converged: true, tasks: [] };
  if (context.json) sayJson(context, { ...envelope, data: services, ...outcome, replaced });
  else if (body.dryRun) context.say(dryText(context, body.stack, data));
  else {
    context.say([tableOf(services), ...anonymousLines(data, 'has taken over')].join('\n'));
    context.say(
      context.style.good(`the stack ${body.stack} has replaced the Compose project on ${data.host}`),
    );
    context.tell(
      'note: `docker compose down` removes the stopped containers; `docker compose up` would start a second set of containers that write to the same data',
    );
  }
  return EXIT.done;
};
