/** `shoal deploy --replace-compose`: asks the agent to replace a Compose project, and shows what it does. */

import type { ServiceDeployPlan } from '../../../protocol/base/contract/api.ts';
import type {
  ReplaceComposeRequest,
  ReplaceComposeResult,
} from '../../../protocol/base/contract/operations.ts';
import { shoalCommand } from '../../../protocol/base/text/shell-word.ts';
import { plansAsShown } from '../../../protocol/base/words/differences.ts';
import { EXIT } from '../../base/failure.ts';
import { type Context, sayJson } from '../../connection/context.ts';
import { untilDeployProtected } from '../../follow/domains/access-rules.ts';
import { type Deployed, untilDeployServed } from '../../follow/domains/wait.ts';
import { tellFindings } from '../../follow/findings.ts';
import { showOperation } from '../../follow/operation.ts';
import { resultTable } from '../../follow/results.ts';
import { awaitOutcome, endWith, releaseQuery } from '../../follow/wait/settle.ts';
import { uploadStackFile, watchBackups } from './apply.ts';
import { planText, tellMissingConsent } from './dry-run.ts';
import type { Deploy, DeployBody } from './request.ts';

const anonymousLines = ({ unnamed }: ReplaceComposeResult, verb: string): string[] =>
  unnamed.map(
    ({ task, path, volume }) => `${task} ${verb} the anonymous volume ${volume.slice(0, 12)} at ${path}`,
  );

const dryText = (context: Context, stack: string, data: ReplaceComposeResult): string =>
  [
    `These containers of the Compose project ${stack} on ${data.host} would stop, in this order:`,
    ...data.stopped.map((name) => `  ${name}`),
    ...anonymousLines(data, 'would take over'),
    '',
    planText(data.services as ServiceDeployPlan[], context.style, {}),
  ].join('\n');

/** Returns the results of the services, or none if the client has detached. */
async function showReplacement(
  { context, options, git }: Deploy,
  body: ReplaceComposeRequest,
): Promise<ReplaceComposeResult['services']> {
  const query = { ...(await git.query), message: options.message };
  const lines = context.operation('POST /deploy/replace-compose', { body, query });
  const envelope = await showOperation(context, lines, { isDetached: options.detach ?? false });
  if (!envelope) {
    if (context.json) sayJson(context, { data: [], converged: false });
    else context.say(`the replacement continues: \`${shoalCommand('ps', body.stack)}\` shows its progress`);
    return [];
  }
  const { data } = envelope;
  const { services, ...replaced } = data;
  const outcome = body.dryRun ? {} : { converged: true, tasks: [] };
  const shown = body.dryRun ? plansAsShown(services as ServiceDeployPlan[], options.showValues) : services;
  if (context.json) sayJson(context, { ...envelope, data: shown, ...outcome, replaced });
  else if (body.dryRun) context.say(dryText(context, body.stack, { ...data, services: shown }));
  else {
    context.say([resultTable(context, services), ...anonymousLines(data, 'has taken over')].join('\n'));
    context.say(
      context.style.good(`the stack ${body.stack} has replaced the Compose project on ${data.host}`),
    );
    context.tell(
      'note: `docker compose down` removes the stopped containers; `docker compose up` would start a second set of containers that write to the same data',
    );
  }
  return services;
}

/**
 * The agent applies and follows a replacement itself, since it restarts Compose after a failure. So the file
 * is stored at the end.
 */
export async function replaceCompose(deploy: Deploy, body: DeployBody): Promise<number> {
  const { context, loaded, options } = deploy;
  const { services } = body;
  const untilTried = await watchBackups(deploy);
  const { monitorMs } = releaseQuery(options);
  const request = { ...body, timeoutMs: options.timeout, monitorMs, dryRun: options.dryRun };
  const results = await deploy.consent.send((confirm) => showReplacement(deploy, { ...request, confirm }));
  if (options.dryRun) return tellMissingConsent(deploy, results) ? EXIT.failed : EXIT.done;
  if (options.detach) return untilDeployProtected(context, services);
  tellFindings(context, await uploadStackFile(deploy, loaded.merged(services)));
  const names = services.map(({ Name }) => Name);
  const created = names.map((service): Deployed => ({ service, result: 'created' }));
  const { failure } = await awaitOutcome(context, names, {
    timeoutMs: options.timeout,
    domains: 'all',
    tasks: [],
  });
  const code = endWith(
    context,
    failure.length > 0 ? failure : await untilDeployServed(context, created, options.timeout),
  );
  return (await untilDeployProtected(context, services)) || code || untilTried();
}
