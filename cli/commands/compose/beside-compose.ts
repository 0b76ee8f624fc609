/**
 * Refuses commands for a project that Docker Compose still runs. `stop` would stop nothing, and `up` would
 * start it twice.
 */

import { shoalCommand } from '../../../protocol/base/text/shell-word.ts';
import { badRequest } from '../../base/failure.ts';
import type { Context } from '../../connection/context.ts';
import { orNone } from '../../follow/wait/look.ts';
import type { Project } from './project.ts';

export async function refuseBesideCompose(context: Context, { stack }: Project): Promise<void> {
  const hosts = await orNone(context.call('GET /stacks/:stack/compose-hosts', { params: { stack } }));
  if (hosts.length === 0) return;
  throw badRequest(
    `nothing was changed, since Docker Compose is still running ${stack} on ${hosts.join(' and ')}: use \`docker compose\` there, or take the project over with \`${shoalCommand('deploy', '--replace-compose', stack)}\``,
  );
}
