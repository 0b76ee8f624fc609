/** Refuses commands for a project that Docker Compose still runs. `stop` would stop nothing, and `up` would start it twice. */
import type { Context } from '../context.ts';
import { badRequest, CommandError } from '../failure.ts';
import type { Project } from './project.ts';

async function composeHosts(context: Context, stack: string): Promise<string[]> {
  try {
    return (await context.call('GET /stacks/:stack/compose-hosts', { params: { stack } })).data;
  } catch (error) {
    // An agent of 0.4 lacks the route.
    if (error instanceof CommandError) return [];
    throw error;
  }
}

export async function refuseBesideCompose(context: Context, { stack }: Project): Promise<void> {
  const hosts = await composeHosts(context, stack);
  if (hosts.length === 0) return;
  throw badRequest(
    `nothing was changed, since Docker Compose is still running ${stack} on ${hosts.join(' and ')}: use \`docker compose\` there, or take the project over with \`shoal deploy --replace-compose ${stack}\``,
  );
}
