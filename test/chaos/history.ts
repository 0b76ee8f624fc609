// The history of a run, by which the promises are judged. All times are Unix ms of the one clock that all
// hosts share.

export const STACKS = ['production', 'staging'] as const;
export const volumesOf = (stack: string): string[] => [`${stack}_db`, `${stack}_uploads`];
export const PORTS: Readonly<Record<string, number>> = { production: 8081, staging: 8082 };

/** The domain of `staging_app`, whose rule admits none of the clients. */
export const ADMIN = 'http://admin.test';

/** The routes below it, whose names have that rule themselves. Nothing ever opens them. */
export const BELOW_ADMIN = ['http://pr.admin.test', 'http://api.pr.admin.test/none'];

export interface Span {
  at: number;
  end: number;
}

export const overlap = (a: Span, b: Span): boolean => a.at <= b.end && b.at <= a.end;

export interface Order extends Span {
  item: string;
  stack: string;
  /** the name of a host, or `outside` */
  client: string;
  way: 'port' | 'domain';
  /** `refused`: no container has seen it */
  outcome: 'acknowledged' | 'refused' | 'unknown';
  /** the services that have signed the answer, from the front to the back */
  signers: string[];
  /** the start of the database process that has committed it */
  copy?: string;
  error?: string;
}

/**
 * A request for the protected domain, by a client that its rule does not admit, which a task has answered.
 */
export interface Entry extends Span {
  /** the address, if it was one of `BELOW_ADMIN` */
  below?: string;
  client: string;
}

export interface Played extends Span {
  round: number;
  /** as `--steps` takes it */
  name: string;
  /** `cut`: hosts lose sight of each other; `silence`: the agent or engine of `target` does no work */
  effect?: 'cut' | 'silence' | undefined;
  target: string;
  /** the stacks whose database was on `target` when the round began */
  owns: string[];
}

export interface Command extends Span {
  host: string;
  line: string;
  /** null: it was killed, or lost its host, before it could say anything */
  code: number | null;
  output: string;
  /**
   * The facts that hold after it, as `Look.facts` names them. null: it changes that fact to something
   * unknown.
   */
  claims: Record<string, string | null>;
  /** The orders that the operator has asked to lose. Those after `kept` must be gone. */
  restores?: { volumes: string[]; since: number; kept: number };
}

/** The words with which a failed command says that it has changed something, or may have. */
const ADMITS =
  /\b(updated|created|stored|scaled|stopped|restored|saved on|was saved|keeps trying|has moved|got the new version|resumes?|continues|keep serving|goes on|may (have|still))\b/;

export const mayHaveActed = ({ code, output }: Command): boolean => !code || ADMITS.test(output);

/** A problem, from `shoal status` or from the webhook. */
export interface Told {
  key: string;
  subject: string;
  /** all its sentences and its command */
  text: string;
}

export interface Lasting extends Told {
  /** the first look of this calm that had it */
  since: number;
}

export interface Alert extends Told {
  at: number;
}

/** The exit code of `shoal status` on a host. */
export interface Verdict extends Span {
  host: string;
  code: number;
}

/** The mesh once the faults have ended, as an operator and a customer see it. */
export interface Look {
  at: number;
  /** since when each client has its orders acknowledged by each stack that is not stopped; null: not yet */
  servesSince: number | null;
  /** the rows or files in each volume of a stack that answers */
  items: Record<string, string[]>;
  /** such as `release:production` and `label:h2`. If hosts disagree, it has all their answers. */
  facts: Record<string, string>;
  /** those of all hosts */
  troubles: Lasting[];
  /** those that run or are paused. `task` is the container's name if it has no task. */
  containers: { host: string; task: string; state: string }[];
  volumes: { host: string; name: string }[];
  agents: { host: string; megabytes: number }[];
}

export interface History {
  steps: Played[];
  commands: Command[];
  orders: Order[];
  entries: Entry[];
  alerts: Alert[];
  verdicts: Verdict[];
  /** the facts before the first round */
  first: Look['facts'];
  /** the newest one; null while faults last */
  look: Look | null;
}

export const emptyHistory = (): History => ({
  steps: [],
  commands: [],
  orders: [],
  entries: [],
  alerts: [],
  verdicts: [],
  first: {},
  look: null,
});

export const acknowledged = ({ orders }: History, stack: string): Order[] =>
  orders.filter((order) => order.stack === stack && order.outcome === 'acknowledged');

export const clockOf = (at: number): string => new Date(at).toISOString().slice(11, 21);

export const orderText = ({ item, client, way, stack, at }: Order): string =>
  `order ${item}, sent at ${clockOf(at)} from ${client} to the ${way} of ${stack}`;

/** Returns the spans of writes that alerts have named as lost for a volume. */
export function toldSpans({ alerts, commands }: History, volume: string): Span[] {
  const time = (text: string): number => Date.parse(text.replace(' ', 'T').replace(' UTC', 'Z'));
  const stack = volume.replace(/_.*/, '');
  // An undo and a keep name their loss themselves, and no alert follows them.
  const answers = commands.filter(({ line }) => line.startsWith(`shoal failover ${stack} `));
  const undone = answers.flatMap(({ line, end, output, code }) => {
    const since = /loses the writes since (\d[^U]+UTC)/.exec(output)?.[1];
    if (since) return { at: time(since), end };
    // An undo that was cut short may have acted without its answer.
    return line.includes('--undo') && code === null ? { at: 0, end } : [];
  });
  return alerts
    .filter(({ subject }) => subject === stack || subject.startsWith(volume))
    .map(({ text }) => text)
    .concat(answers.map(({ output }) => output))
    .flatMap((text) => [...text.matchAll(/the writes from (\d[^U]+UTC) to (\d[^U]+UTC)/g)])
    .map(([, from = '', to = '']) => ({ at: time(from), end: time(to) }))
    .concat(undone);
}
