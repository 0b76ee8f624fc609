/** Checks before a restart for what it cannot do: send edited files, and start tasks that have ended. */

import type { ServiceInfo, TaskInfo } from '../../../protocol/base/contract/api.ts';
import { shoalCommand } from '../../../protocol/base/text/shell-word.ts';
import { badRequest, CommandError } from '../../base/failure.ts';
import { isRestartable } from '../../base/words/restarting.ts';
import type { Context } from '../../connection/context.ts';
import { type EditedFile, editedHere, sendingAdvice, UP_WITHOUT_DEPS } from '../deploy/edited-files.ts';
import { shortNameOf } from './stacks.ts';

/** The compose files that the command line has chosen. */
export interface Checkout {
  /** `services`: their full names */
  findEdited(services: string[]): Promise<EditedFile[]>;
  /** Writes `shoal compose FLAGS WORDS` for a message about this stack. */
  command(words: string, stack: string): string;
}

export const checkoutHere = (context: Context): Checkout => ({
  findEdited: (services) => editedHere(context, services),
  command: (words, stack) => shoalCommand('compose', '-p', stack, ...words.split(' ')),
});

/**
 * Reports edited files, or refuses the restart. Sending them instead would let a stale checkout change
 * production.
 */
export async function checkEdited(
  context: Context,
  checkout: Checkout,
  services: string[],
  refuses: boolean,
): Promise<void> {
  const edited = await checkout.findEdited(services).catch((error) => {
    if (!(error instanceof CommandError)) throw error;
    // A restart needs no secret files, so a project that cannot be loaded gets only a note.
    context.tell(
      `note: a start or restart does not send edited files, and shoal could not check for any: ${error.message}`,
    );
    return [];
  });
  const adviceFor = (files: EditedFile[]): string =>
    sendingAdvice(files, (words) => checkout.command(words, files[0]!.stack));
  if (refuses && edited.length > 0) {
    const paths = [...new Set(edited.map(({ path }) => path))].join(', ');
    throw badRequest(
      `nothing was restarted, since a restart would keep the deployed copy of ${paths}: ${adviceFor(edited)}`,
    );
  }
  for (const file of edited)
    context.tell(
      `note: ${file.path} differs from the copy that ${file.service} has, and a start or restart keeps that copy: ${adviceFor([file])}`,
    );
}

/**
 * Only a running task can be restarted. Others are an error, except for a finished or scheduled job that was
 * not named.
 */
export function checkIdle(
  context: Context,
  checkout: Checkout,
  named: string[],
  services: ServiceInfo[],
  tasks: TaskInfo[],
): void {
  for (const service of services.filter(
    ({ stopped, isWithdrawn, name }) => !stopped && (!isWithdrawn || named.includes(name)),
  )) {
    const own = tasks.filter(({ serviceId }) => serviceId === service.id);
    const isScheduled = service.schedule !== undefined;
    const hasFailed = !isScheduled && own.some(({ exitCode }) => exitCode);
    if (!hasFailed && (own.length === 0 || own.some(isRestartable))) continue;
    const name = shortNameOf(service);
    const again = checkout.command(`${UP_WITHOUT_DEPS} --force-recreate ${name}`, service.stack ?? '');
    const what = hasFailed
      ? 'has a failed task, which a restart would leave as it is'
      : 'has no running task to restart';
    const message = `${name} ${what}: \`${again}\` runs it again`;
    const isAtRest = isScheduled || own.every(({ exitCode }) => exitCode === 0);
    if (named.includes(service.name) || !isAtRest) throw new CommandError({ code: 'NOT_RUNNING', message });
    context.tell(`note: ${message}`);
  }
}
