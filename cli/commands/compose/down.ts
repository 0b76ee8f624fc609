/**
 * `shoal compose down [SERVICE...]`: removes services once their containers have ended, and with `-v` deletes
 * the project's volumes.
 */

import type { ComposeDownPlan, ComposeDownRequest } from '../../../protocol/base/contract/stacks.ts';
import { declaredVolumeNames } from '../../../protocol/base/formats/own-volumes.ts';
import { tasksStoppedMessage } from '../../../protocol/base/words/stopped.ts';
import { deleteVolumes } from '../../actions/delete-volumes.ts';
import { tellLeftovers } from '../../actions/deploy/left-out.ts';
import { REMOVAL_TIMEOUT_MS } from '../../actions/services/remove.ts';
import { EXIT } from '../../base/failure.ts';
import { endOnInterrupt } from '../../base/process/interrupt.ts';
import { ask } from '../../connection/confirm.ts';
import { createConsent } from '../../connection/consent.ts';
import { type Context, sayJson, show } from '../../connection/context.ts';
import { refuseBesideCompose } from './beside-compose.ts';
import { isSwitchedOn, type Project } from './project.ts';
import { keepOrphansOption, NO_GRACE_PERIOD, SERVICES_HELP, type Subcommand } from './subcommand.ts';

interface Options {
  volumes?: boolean;
  removeOrphans?: boolean;
  yes?: boolean;
}

/** Only `-v` and `--remove-orphans` load the files, so a plain `down` needs no variables. */
async function requestOf(project: Project, named: string[], options: Options): Promise<ComposeDownRequest> {
  const { volumes: deleteVolumes, removeOrphans } = options;
  const inFull = (name: string): string => `${project.stack}_${name}`;
  // This refuses unknown names.
  if (named.length > 0) await project.deployed(named);
  if (project.isByName) return { services: named.length > 0 ? named.map(inFull) : null, deleteVolumes };
  const services = (named.length > 0 ? named : project.active()).map(inFull);
  const inFile = [...project.outline().services.keys()].map(inFull);
  if (!deleteVolumes && !removeOrphans) return { services, inFile };
  // Loading refuses a mistake, such as a misspelt key, that would turn services into orphans.
  const only = named.length > 0 || services.length > 0 ? named : [...project.outline().services.keys()];
  const loaded = await project.load({ only, withoutFiles: true });
  const volumes = loaded.services.filter(({ Name }) => services.includes(Name)).flatMap(declaredVolumeNames);
  return { services, inFile, removeOrphans, deleteVolumes, volumes };
}

/** Lists the losses that no `up` can undo, each as the rest of a sentence that begins with "this". */
function lossesOf({ domains, deleted }: ComposeDownPlan): string[] {
  const volumes = deleted.map(({ name, hosts }) => `${name} (on ${hosts.join(', ')})`);
  const losses: [string[], (names: string) => string][] = [
    [volumes, (names) => `deletes the data in ${names}`],
    [domains, (names) => `removes ${names}, which only \`shoal domain add\` can bring back`],
  ];
  return losses.flatMap(([names, words]) => (names.length > 0 ? words(names.join(', ')) : []));
}

function tellRest(
  context: Context,
  project: Project,
  request: ComposeDownRequest,
  plan: ComposeDownPlan,
): void {
  const { removed, left, domains, inUse, mayRunOn = [] } = plan;
  const note = (text: string): void => context.tell(`note: ${text}`);
  if (mayRunOn.length > 0) note(tasksStoppedMessage(mayRunOn));
  if (removed.length > 0 && left.length === 0)
    note(`the history and the stored compose file of ${project.stack} are gone too`);
  else if (removed.length > 0) note(`the history of ${removed.join(', ')} is gone too`);
  if (domains.length > 0)
    note(`after the next \`up\`, run \`shoal domain add\` again for ${domains.join(', ')}`);
  for (const text of plan.notes ?? []) note(text);
  for (const { name, services } of inUse) note(`kept ${name}, which is still used by ${services.join(', ')}`);
  if (project.isByName) return;
  const active = project.active();
  const inactive = new Map(
    [...project.outline().services]
      .filter(([name]) => !active.includes(name))
      .map(([name, [profile = '']]) => [`${project.stack}_${name}`, profile]),
  );
  const unexpected = left.filter((name) => inactive.has(name) || !request.inFile?.includes(name));
  tellLeftovers(context, unexpected, inactive, '--remove-orphans');
}

async function takeDown(context: Context, project: Project, named: string[], options: Options) {
  await project.announce();
  await refuseBesideCompose(context, project);
  const request = await requestOf(project, named, options);
  const params = { stack: project.stack };
  const consent = createConsent(context, options.yes);
  const send = (body: ComposeDownRequest) =>
    consent.send((confirm) =>
      context.call('POST /stacks/:stack/down', {
        params,
        query: { confirm },
        body,
        deadlineMs: REMOVAL_TIMEOUT_MS,
      }),
    );
  const { data: plan } = await send({ ...request, dryRun: true });
  const losses = lossesOf(plan).join(', and ');
  if (losses && !options.yes && !(await ask(context, losses, `This ${losses}. Continue?`))) {
    context.tell('nothing was removed');
    return EXIT.failed;
  }
  const rest = plan.deleted.length > 0 ? ', but volumes are only deleted if you repeat the command' : '';
  const stopListening = endOnInterrupt(() => context.tell(`stopped waiting; the removal continues${rest}`));
  const envelope = await send(request).finally(stopListening);
  if (!context.json) {
    show(context, envelope, ({ removed }) =>
      removed.length > 0 ? `removed ${removed.join(', ')}` : 'no services to remove',
    );
    tellRest(context, project, request, envelope.data);
  }
  // Only the volumes that the user has confirmed are deleted.
  const confirmed = plan.deleted.map(({ name }) => name);
  const deleted = envelope.data.deleted.filter(({ name }) => confirmed.includes(name));
  const names = deleted.map(({ name }) => name);
  await deleteVolumes(context, names);
  if (context.json) sayJson(context, { ...envelope, data: { ...envelope.data, deleted } });
  return EXIT.done;
}

export const down: Subcommand = {
  summary: 'stop and remove the services of the project, with their history',
  refused: {
    '--rmi': 'the stacks of a mesh share their images; use `shoal image prune`',
    ...NO_GRACE_PERIOD,
  },
  define(command, act) {
    command
      .argument('[services...]', SERVICES_HELP)
      .option('-v, --volumes', "also delete the project's volumes on all hosts, except for external ones")
      .option('--remove-orphans', 'also remove services that the files no longer have')
      .addOption(keepOrphansOption())
      .option('-y, --yes', 'do not ask before volumes or added domains are lost, or a private path opens')
      .action((named: string[], options: Options) =>
        act((context, project) => {
          const removeOrphans = isSwitchedOn(context.io.env['COMPOSE_REMOVE_ORPHANS']);
          return takeDown(context, project, named, { removeOrphans, ...options });
        }),
      );
  },
};
