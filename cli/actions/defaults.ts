/**
 * The defaults in which `shoal X` and `shoal compose X` differ. Each row is an option of the function that
 * implements both, and that function never learns which of the two has called it. Run `npm run docs` after a
 * change.
 */
import type { DeployOptions } from './deploy/steps.ts';
import type { RestartOptions } from './services/restart.ts';
import type { InputOptions } from './tasks/input.ts';
import type { LogOptions } from './tasks/logs.ts';

type Family = 'shoal' | 'compose';

/** `what` says for the manual what the command does if the option is on. */
export type Default = Record<Family, boolean> & { what: string };

type Rows<Options> = { [Option in keyof Options]?: Default };

const awaitsOld: Default = {
  what: "Waits up to 10 minutes until the old containers have ended, except on hosts that don't answer.",
  shoal: false,
  compose: true,
};

export const DEFAULTS = {
  deploy: {
    awaitsOld,
    buildsChanged: {
      what: 'Builds an image again when its sources have changed, unless you supplied the image.',
      shoal: true,
      compose: false,
    },
    rerun: {
      what: "Runs a finished job again if you name it, or if it has a bind mount that isn't copied and you're an admin, even if no service waits for it or it seems to seed data. A small read-only project path only counts when its content changes.",
      shoal: false,
      compose: true,
    },
    mountsFolders: {
      what: 'Mounts a read-only project path itself instead of its copy, on the host where you run the command.',
      shoal: false,
      compose: true,
    },
    sparesProfiles: {
      what: 'Keeps the services of inactive profiles with `--prune` or `--remove-orphans`.',
      shoal: false,
      compose: true,
    },
  } satisfies Rows<DeployOptions>,
  restart: {
    awaitsOld,
    keepsContainers: {
      what: 'Stops and starts the same containers, instead of replacing them without downtime.',
      shoal: false,
      compose: true,
    },
    restartsDependants: {
      what: 'Also restarts the services that depend on the named ones with `restart: true`.',
      shoal: false,
      compose: true,
    },
    startsStopped: { what: 'Starts stopped services.', shoal: false, compose: true },
    refusesEdited: {
      what: "Refuses if you've edited a file that a deploy copied to the hosts, instead of printing a note.",
      shoal: false,
      compose: true,
    },
    refusesIdle: {
      what: 'Refuses if a service has a failed task or no running one. Finished and scheduled jobs only count if you name them.',
      shoal: false,
      compose: true,
    },
  } satisfies Rows<RestartOptions>,
  logs: {
    isMerged: { what: "Prints the tasks' standard error on standard output.", shoal: false, compose: true },
  } satisfies Rows<LogOptions>,
  exec: {
    interactive: { what: 'Passes your input to the command without `-i`.', shoal: false, compose: true },
  } satisfies Rows<InputOptions>,
};

type Table = typeof DEFAULTS;

export function defaultsOf<Job extends keyof Table>(family: Family, job: Job) {
  const rows = Object.entries<Default>(DEFAULTS[job]);
  const values = rows.map(([option, row]) => [option, row[family]]);
  return Object.fromEntries(values) as Record<keyof Table[Job], boolean>;
}
