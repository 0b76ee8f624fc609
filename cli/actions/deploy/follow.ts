/** The last step of a deploy: waits for its tasks, domains and backups, and tells what only then becomes known. */

import { wantedOf } from '../../../protocol/base/wait/standing.ts';
import { EXIT } from '../../base/failure.ts';
import { createDetails } from '../../connection/details.ts';
import { untilDeployProtected } from '../../follow/domains/access-rules.ts';
import { domainsAnswer } from '../../follow/domains/deployed.ts';
import { recordNotes } from '../../follow/domains/records.ts';
import { notesOf, tellFindings } from '../../follow/findings.ts';
import { untilOldEnded } from '../../follow/wait/old-containers.ts';
import { settle } from '../../follow/wait/settle.ts';
import { anonymousNotes } from './anonymous-notes.ts';
import type { Applied } from './apply.ts';
import { foreignBackupNotes } from './foreign-backups.ts';
import { oldTaskNotes } from './old-task-notes.ts';
import type { Deploy, DeployBody } from './request.ts';
import { tellServerErrors } from './server-errors.ts';
import { wayBack } from './way-back.ts';

async function followTasks(
  deploy: Deploy,
  { stack, services }: DeployBody,
  { envelope, anonymous }: Applied,
): Promise<number> {
  const { context, options } = deploy;
  const results = envelope.data;
  const wanted = wantedOf(services, results);
  const details = createDetails(context, deploy.isVerbose);
  async function verify(): Promise<boolean> {
    // A new name counts as pointing to the hosts only once its zone has been read.
    await recordNotes(context, services);
    return options.skipsDomains || domainsAnswer(context, stack, results, options.timeout);
  }
  const code = await settle(context, wanted, { ...options, details, verify }, envelope, (causes) =>
    wayBack(context, stack, results, causes),
  );
  const isDone = code === EXIT.done;
  const changed = results.filter(({ result }) => result === 'updated' || result === 'removed');
  if (isDone && options.awaitsOld) await untilOldEnded(context, changed);
  tellFindings(context, [
    ...notesOf('anonymous-volume', await anonymousNotes(context, anonymous, results)),
    ...notesOf('dns-record', await recordNotes(context, services)),
    ...notesOf('old-task', isDone ? await oldTaskNotes(context, wanted) : []),
  ]);
  if (isDone && !options.skipsDomains) await tellServerErrors(context, stack);
  return code;
}

/** Returns the exit code. */
export async function follow(deploy: Deploy, body: DeployBody, applied: Applied): Promise<number> {
  const { context, options } = deploy;
  const foreign = foreignBackupNotes(context, body.stack, body.services, applied.envelope.data);
  const code = options.detach ? EXIT.done : await followTasks(deploy, body, applied);
  tellFindings(context, notesOf('foreign-backup', await foreign));
  return (await untilDeployProtected(context, body.services)) || code || applied.untilTried();
}
