/**
 * The intended differences between `shoal compose` and Docker Compose. compose-habits.test.ts fails on any
 * other, and on one that has vanished. `npm run docs` writes the section "Commands" of docs/from-compose.md
 * from this table.
 */
import { type Definition, type Fact, factOf, type Step } from './steps.ts';

/** One fact in which the two programs differ after a command. */
export interface Seen {
  command: string;
  /** empty for a fact of the command, such as its exit code */
  service: string;
  definition: Definition;
  fact: Fact;
  compose: string;
  shoal: string;
  /** this step and those before it, with shoal */
  step: Step;
  earlier: Step[];
}

export interface Difference {
  /** the sentence of the manual */
  says: string;
  /** the fixed scripts in which it occurs */
  scripts: string[];
  /** true if it leaves the two projects in different states */
  isLasting?: boolean;
  allows(seen: Seen): boolean;
}

const is = (seen: Seen, fact: Fact, compose: string, shoal: string): boolean =>
  seen.fact === fact && seen.compose === compose && seen.shoal === shoal;

const has = ({ command }: { command: string }, ...anyOf: string[]): boolean =>
  anyOf.some((words) => ` ${command} `.includes(` ${words} `));

const deploys = (step: { command: string }): boolean => has(step, 'up', 'scale');

const isJob = (definition?: Definition): boolean => definition?.labels?.ends === 'true';

/** True if shoal has ended with this code, and has started and stopped nothing. */
function isRefused({ step, earlier, service }: Seen, code: string): boolean {
  const isAsBefore = factOf(step, 'running', service) === factOf(earlier.at(-1), 'running', service);
  return factOf(step, 'exit') === code && isAsBefore && factOf(step, 'started', service) === '';
}

/** A read-only project path counts with any change, and a writable one only if it is replaced itself. */
function changes(step: Step, mount: string): boolean {
  const [, path, mode] = /^\.\/([^:]+):[^:]+:?(.*)$/.exec(mount) ?? [];
  if (path === undefined) return false;
  return mode === 'ro'
    ? has(step, 'edit', 'replace') && step.command.includes(path)
    : has(step, `replace ${path}`);
}

/** True if a mounted path of the service has changed since a deploy last gave it a container. */
function hasChangedFiles({ service, definition, earlier }: Seen): boolean {
  const deployedAt = earlier.findLastIndex(
    (step) => deploys(step) && factOf(step, 'started', service).includes('new'),
  );
  return earlier
    .slice(deployedAt + 1)
    .some((step) => definition.volumes?.some((mount) => changes(step, mount)));
}

function isReplacedForFiles(seen: Seen): boolean {
  const { fact, shoal, definition, step, earlier } = seen;
  if (fact === 'started') return deploys(seen) && hasChangedFiles(seen) && /^(new ?)+$/.test(shoal);
  // Compose's container goes on with the file that was replaced.
  const replacedAt = earlier.findLastIndex(
    (one) => has(one, 'replace') && definition.volumes?.some((mount) => changes(one, mount)),
  );
  const isDeployed = replacedAt >= 0 && [...earlier.slice(replacedAt), step].some(deploys);
  return fact === 'files' && isDeployed && /^(current ?)+$/.test(shoal);
}

function isFinishedJob(seen: Seen): boolean {
  const { service, definition, step } = seen;
  const namesJob = Object.entries(step.services).some(
    ([name, one]) => isJob(one) && has(seen, `restart ${name}`),
  );
  if (namesJob && is(seen, 'exit', '0', '1')) return true;
  // These flags deploy the job without restarts, so the next `up` may have to change it back.
  const lastRun = seen.earlier.findLast((one) => factOf(one, 'started', service));
  const wasAborting =
    lastRun && has(lastRun, service) && has(lastRun, '--exit-code-from', '--abort-on-container-exit');
  if (wasAborting && deploys(seen) && is(seen, 'started', 'again', 'new')) return true;
  const hasBindMount = definition.volumes?.some((mount) => mount.startsWith('./') && !mount.endsWith(':ro'));
  const runsAgain = deploys(seen) && (has(seen, service) || hasBindMount || hasChangedFiles(seen));
  return isJob(definition) && is(seen, 'started', 'again', runsAgain ? 'new' : '');
}

export const DIFFERENCES: readonly Difference[] = [
  {
    says: '`up -d` waits until the services run, so a release that crashes fails your script.',
    scripts: ['up-crash'],
    allows: (seen) => has(seen, 'COMMAND="exit 3"') && is(seen, 'exit', '0', '1'),
  },
  {
    says: '`up` starts the new container first if a service takes requests, so two versions briefly run side by side.',
    scripts: ['up-order'],
    allows: (seen) => deploys(seen) && seen.definition.ports !== undefined && is(seen, 'overlap', '', 'yes'),
  },
  {
    says: '`up` replaces containers whose read-only project files have changed, or whose mounted file was replaced.',
    scripts: ['jobs', 'restart-edited', 'up-replaced-file'],
    allows: isReplacedForFiles,
  },
  {
    says: '`up` uses newer images without a `pull`, unless you pass `--pull missing` or the service [has data](guides/images.md#pull-from-a-registry).',
    scripts: ['moved-tag'],
    allows: (seen) => has(seen.earlier.at(-1) ?? seen, '--pull missing') && is(seen, 'started', '', 'new'),
  },
  {
    says: 'Only `up` repeats a finished job: if you name it, change it or give it a bind mount. A small read-only project mount counts only when its files change.',
    scripts: ['jobs'],
    allows: isFinishedJob,
  },
  {
    says: '`up` asks before it empties a variable that is now unset.',
    scripts: ['up-lost-variable'],
    allows: (seen) => has(seen, '# without the variable') && isRefused(seen, '1'),
  },
  {
    says: 'Ctrl-C only detaches from `up`, and stops nothing.',
    scripts: ['up-attached'],
    allows: (seen) => has(seen, 'interrupt') && is(seen, 'running', '', 'yes'),
  },
  {
    says: '`down -v` asks first and needs `--yes` in scripts, because it deletes data on all hosts.',
    scripts: ['down-volumes'],
    allows: (seen) => seen.command.endsWith('down -v') && isRefused(seen, '1'),
  },
  {
    says: '`run` never updates a dependency and always removes its container.',
    scripts: ['run-dependencies'],
    isLasting: true,
    allows(seen) {
      const hasRun = seen.earlier.some((step) => factOf(step, 'started', seen.service));
      const isKept = is(seen, 'started', 'new', '') || is(seen, 'started', 'new', 'again');
      return has(seen, 'run') && ((hasRun && isKept) || (has(seen, 'ps -a') && is(seen, 'output', '1', '0')));
    },
  },
  {
    says: '`cp` needs a running container.',
    scripts: ['cp'],
    allows: (seen) =>
      has(seen, 'cp') && has(seen.earlier.at(-1) ?? seen, 'stop') && is(seen, 'exit', '0', '1'),
  },
  {
    says: 'Other commands and some flags are refused with exit code 2.',
    scripts: ['refused'],
    allows: (seen) =>
      (seen.step.verb === 'fails' || has(seen, '--no-recreate', 'exec -d', 'top', '--rmi')) &&
      isRefused(seen, '2'),
  },
];
