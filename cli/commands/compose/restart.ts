/** `shoal compose restart [SERVICE...]`: restarts running services in the order of `depends_on`, and starts stopped ones. */
import type { ServiceInfo, TaskInfo } from '../../../protocol/base/contract/api.ts';
import { DEFAULT_TIMEOUT_MS } from '../../../protocol/base/wait/waiting.ts';
import {
  type EditedFile,
  findEditedFiles,
  sendingAdvice,
  UP_ALONE,
} from '../../actions/deploy/edited-files.ts';
import { startAll } from '../../actions/services/start.ts';
import { restartInTurn } from '../../actions/tasks/restart.ts';
import { badRequest, CommandError, EXIT } from '../../base/failure.ts';
import { isRestartable } from '../../base/words/restarting.ts';
import { type Context, sayJson } from '../../connection/context.ts';
import { untilOldEnded } from '../../follow/wait/old-containers.ts';
import { monitorRestarted } from '../../follow/wait/restarted.ts';
import { refuseBesideCompose } from './beside-compose.ts';
import { type Project, shortNameOf } from './project.ts';
import { NO_GRACE_PERIOD, SERVICES, type Subcommand } from './subcommand.ts';
import { tasksOf } from './tasks.ts';

interface Options {
  /** false with --no-deps */
  deps?: boolean;
}

/** Adds the services that depend on these with `restart: true`, also through others. */
function withDependants(services: ServiceInfo[], all: ServiceInfo[]): ServiceInfo[] {
  const found = new Map(services.map((service) => [service.name, service]));
  for (const name of found.keys())
    for (const other of all)
      if (other.dependsOn?.some(({ service, restart }) => restart && service === name))
        found.set(other.name, other);
  return [...found.values()];
}

function inStartOrder(services: ServiceInfo[]): ServiceInfo[] {
  const waiting = new Map(services.map((service) => [service.name, service]));
  const take = (name: string): ServiceInfo[] => {
    const service = waiting.get(name);
    waiting.delete(name);
    return service ? [...(service.dependsOn ?? []).flatMap((one) => take(one.service)), service] : [];
  };
  return services.flatMap(({ name }) => take(name));
}

/** A restart needs no secret files, so a project that cannot be loaded gets only a note. */
async function editedFiles(
  context: Context,
  project: Project,
  services: ServiceInfo[],
): Promise<EditedFile[]> {
  try {
    const inFiles = services.map(shortNameOf).filter((name) => project.outline().services.has(name));
    if (inFiles.length === 0) return [];
    const loaded = await project.load({ only: inFiles, withoutDependencies: true });
    const names = services.map(({ name }) => name);
    return await findEditedFiles(context, loaded, names);
  } catch (error) {
    if (!(error instanceof CommandError)) throw error;
    const hasNoFile = project.isByName && error.code === 'NOT_FOUND';
    if (!hasNoFile)
      context.tell(
        `note: a restart does not send edited files, and shoal could not check for any: ${error.message}`,
      );
    return [];
  }
}

/** Sending the files instead would let a stale checkout change production. */
async function refuseEdited(context: Context, project: Project, services: ServiceInfo[]): Promise<void> {
  const edited = await editedFiles(context, project, services);
  if (edited.length === 0) return;
  const paths = [...new Set(edited.map(({ path }) => path))].join(', ');
  throw badRequest(
    `nothing was restarted, since a restart would keep the deployed copy of ${paths}: ${sendingAdvice(edited, project.command)}`,
  );
}

/** Only a running task can be restarted. Others are an error, except for a finished or scheduled job that was not named. */
function checkIdle(
  context: Context,
  project: Project,
  named: string[],
  services: ServiceInfo[],
  tasks: TaskInfo[],
): void {
  for (const service of services.filter(({ stopped }) => !stopped)) {
    const own = tasks.filter(({ serviceId }) => serviceId === service.id);
    const isScheduled = service.schedule !== undefined;
    const hasFailed = !isScheduled && own.some(({ exitCode }) => exitCode);
    if (!hasFailed && (own.length === 0 || own.some(isRestartable))) continue;
    const name = shortNameOf(service);
    const what = hasFailed
      ? 'has a failed task, which a restart would leave as it is'
      : 'has no running task to restart';
    const message = `${name} ${what}: \`${project.command(`${UP_ALONE} --force-recreate ${name}`)}\` runs it again`;
    const isAtRest = isScheduled || own.every(({ exitCode }) => exitCode === 0);
    if (named.includes(name) || !isAtRest) throw new CommandError({ code: 'NOT_RUNNING', message });
    context.tell(`note: ${message}`);
  }
}

async function startStopped(context: Context, names: string[]): Promise<number> {
  if (names.length === 0) return EXIT.done;
  // With --json, the restart prints the one document.
  return startAll(context.json ? { ...context, say: () => {} } : context, names, {});
}

async function restartNamed(
  context: Context,
  project: Project,
  named: string[],
  { deps }: Options,
): Promise<number> {
  await project.announce();
  await refuseBesideCompose(context, project);
  const meant = await project.deployed(named);
  if (meant.length === 0) context.tell('note: there is nothing to restart');
  const services = inStartOrder(deps === false ? meant : withDependants(meant, await project.deployed()));
  await refuseEdited(context, project, services);
  checkIdle(context, project, named, services, (await tasksOf(context, services)).data);
  const stopped = services.flatMap(({ name, stopped }) => (stopped ? name : []));
  const dependencies = services.flatMap(({ stopped, dependsOn = [] }) => (stopped ? [] : dependsOn));
  const first = stopped.filter((name) => dependencies.some(({ service }) => service === name));
  const last = stopped.filter((name) => !first.includes(name));
  const code = await startStopped(context, first);
  if (code !== EXIT.done) return code;
  // Containers may have been replaced while their dependencies were starting.
  const tasks = await tasksOf(context, services);
  const running = tasks.data.filter((task) => isRestartable(task) && !stopped.includes(task.service));
  const restarted = await restartInTurn(context, { ...tasks, data: running }, DEFAULT_TIMEOUT_MS);
  await untilOldEnded(
    context,
    services.map(({ id, name }) => ({ id, service: name })),
  );
  const lastCode = await startStopped(context, last);
  if (lastCode === EXIT.done) return monitorRestarted(context, restarted);
  if (context.json) sayJson(context, { ...restarted, converged: false });
  return lastCode;
}

export const restart: Subcommand = {
  summary: 'restart services in new containers, one task after the other',
  refused: NO_GRACE_PERIOD,
  define(command, act) {
    command
      .argument('[services...]', SERVICES)
      .option('--no-deps', 'do not restart the services that depend on these with `restart: true`')
      .action((named: string[], options: Options) =>
        act((context, project) => restartNamed(context, project, named, options)),
      );
  },
};
