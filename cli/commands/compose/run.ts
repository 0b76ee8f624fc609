/**
 * `shoal compose run SERVICE [COMMAND...]`: runs a one-off command with a service as the compose file has it
 * now.
 */

import { Option } from 'commander';
import type { OneOffOverrides, OneOffRequest, ServiceToRun } from '../../../protocol/base/contract/run.ts';
import type { PullChoice, ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import {
  DEPENDS_ON_LABEL,
  DOMAINS_LABEL,
  JOINED_SERVICES_LABEL,
  PROXY_OPTIONS_LABEL,
} from '../../../protocol/base/formats/labels.ts';
import { tellFileNotes } from '../../actions/deploy/file-notes.ts';
import { withComposeErrors } from '../../actions/deploy/load-files.ts';
import { prepareRequest } from '../../actions/deploy/steps.ts';
import { withStoredFolder } from '../../actions/deploy/stored-folder.ts';
import { showRun } from '../../actions/tasks/run.ts';
import { EXIT } from '../../base/failure.ts';
import type { Loaded } from '../../compose/load.ts';
import { readGivenEnvFiles } from '../../compose/resolve/env-files.ts';
import type { Context } from '../../connection/context.ts';
import { pullOption } from '../arguments/pull-option.ts';
import { readSettings, type SettingOptions } from '../arguments/run-settings.ts';
import { collect } from '../command.ts';
import { findIdle, startIdle } from './dependencies.ts';
import { type AttachOptions, modeOf, withAttachOptions } from './input.ts';
import type { Project } from './project.ts';
import type { Subcommand } from './subcommand.ts';

interface Options extends AttachOptions, SettingOptions {
  build?: boolean;
  envFromFile?: string[];
  volume?: string[];
  volumes?: string[];
  pull?: PullChoice;
  /** false with --no-deps */
  deps: boolean;
}

const withoutKeys = (labels: Record<string, string> = {}, keys: string[]): Record<string, string> =>
  Object.fromEntries(Object.entries(labels).filter(([key]) => !keys.includes(key)));

/**
 * Drops `depends_on`, since the dependencies may not exist yet, and the ports and domains, which a command
 * does not get.
 */
function standingAlone({ EndpointSpec: _, ...spec }: ServiceSpec): ServiceSpec {
  const dropped = [DEPENDS_ON_LABEL, DOMAINS_LABEL, PROXY_OPTIONS_LABEL];
  const container = spec.TaskTemplate.ContainerSpec;
  const ContainerSpec = { ...container, Labels: withoutKeys(container.Labels, dropped) };
  const TaskTemplate = { ...spec.TaskTemplate, ContainerSpec };
  return { ...spec, Labels: withoutKeys(spec.Labels, dropped), TaskTemplate };
}

/** Checks and builds the service as a deploy would. */
async function prepare(context: Context, loaded: Loaded, { build, pull }: Options): Promise<ServiceToRun> {
  tellFileNotes(context, loaded.notes);
  const alone = { ...loaded, named: [], services: loaded.services.map(standingAlone) };
  const { stack, services, files } = await prepareRequest(context, alone, { build });
  return { stack, spec: services[0]!, files, pull };
}

/** As in Compose, `-e` wins over the files. */
function variablesOf({ io }: Context, project: Project, { env, envFromFile }: Options): string[] {
  const given = project.withValues(env);
  if (!envFromFile) return given;
  const read = withComposeErrors(() => readGivenEnvFiles(envFromFile, project.outline().lookup, io.cwd));
  const names = given.map((entry) => entry.split('=')[0]);
  return [...read.filter((entry) => !names.includes(entry.split('=')[0])), ...given];
}

async function runOnce(
  context: Context,
  project: Project,
  name: string,
  settings: OneOffOverrides,
  options: Options,
): Promise<number> {
  const mounts = [...(options.volume ?? []), ...(options.volumes ?? [])];
  const read = await project.load({ only: [name], withoutDependencies: true, mounts });
  await project.announce(name);
  const loaded = await withStoredFolder(context, read);
  const idle = options.deps ? await findIdle(context, project, name) : null;
  const fromFile = await prepare(context, loaded, options);
  const { spec } = fromFile;
  const request: OneOffRequest = { ...settings, service: spec.Name, fromFile };
  if (!options.deps) return showRun(context, request);
  if (idle) {
    // A command that shares a dependency's network or volumes can be checked only once that dependency
    // exists.
    const canJudge = spec.TaskTemplate.ContainerSpec.Labels?.[JOINED_SERVICES_LABEL] === undefined;
    if (canJudge) await showRun(context, { ...request, dryRun: true });
    const code = await startIdle(context, idle, {
      build: options.build,
      pull: options.pull,
      pruneFlag: null,
    });
    if (code !== EXIT.done) return code;
  }
  const { Labels } = loaded.services[0]!;
  return showRun(context, { ...request, fromFile: { ...fromFile, spec: { ...spec, Labels } } });
}

export const run: Subcommand = {
  summary: 'run a one-off command with a service as the compose file has it now',
  refused: {
    '-d, --detach': 'the command ends with its connection; use a job for work in the background',
    '-p, --publish, -P, --service-ports':
      'the command may run on any host; `shoal compose up -d SERVICE` publishes the ports of a service',
    '--cap-add, --cap-drop': 'set `cap_add` or `cap_drop` in the compose file',
    '-l, --label, --name': 'shoal names and labels the container itself, and removes it afterwards',
    '--use-aliases': 'requests to the service would reach the command',
    '--remove-orphans': 'use `shoal compose up -d --remove-orphans`',
    '-q, --quiet': 'standard output has only the output of the command; redirect it to /dev/null',
  },
  ignored: ['--rm', '-i, --interactive', '-t, --tty', '--quiet-build', '--quiet-pull'],
  define(command, act) {
    withAttachOptions(command)
      .argument('<service>', 'service of the compose file, also of an inactive profile')
      .argument('[command...]', "the command and its arguments (default: the service's own command)")
      .option('--build', 'build the image first, even if it already exists on this machine')
      .addOption(pullOption())
      .option('--no-deps', 'do not start the dependencies, and do not wait for them')
      .option('-e, --env <name=value>', 'set an environment variable (repeatable)', collect)
      .option('--env-from-file <file>', 'set the environment variables of a file (repeatable)', collect)
      .option(
        '-v, --volume <source:path>',
        'mount a volume or a path, as under `volumes` (repeatable)',
        collect,
      )
      .addOption(new Option('--volumes <source:path>').argParser(collect).hideHelp())
      .option('-w, --workdir <dir>', 'working directory of the command')
      .option('-u, --user <user>', 'run as this user')
      .option('--entrypoint <command>', 'replace the entrypoint of the image and the service')
      .passThroughOptions()
      .action((name: string, words: string[], options: Options) =>
        act((context, project) => {
          // With --json the output comes as lines, and the command gets no input.
          const attach = context.json ? undefined : modeOf(context.io, options);
          // As in Compose, a word after the service belongs to the command even if it begins with a dash.
          const marked = words[0] === '--' ? words : ['--', ...words];
          const env = variablesOf(context, project, options);
          const settings = { ...readSettings(context, marked, { ...options, env }), attach };
          return runOnce(context, project, name, settings, options);
        }),
      );
  },
};
