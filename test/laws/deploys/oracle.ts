/** What a stack must run after each command: a plain list of releases for each service. */

export type Name = 'db' | 'migrate' | 'web' | 'app' | 'worker' | 'files';
export type Flaw = 'crash' | 'late crash' | 'status 500' | 'no host';

export interface Release {
  /** the tag of the image, which is the number of the step that has built it */
  version: number;
  flaw?: Flaw | undefined;
  port?: number;
  published?: number;
  route?: string;
  networks: string[];
  monitor?: string;
  endpointMode?: string;
  team?: string;
}

export type Releases = Partial<Record<Name, Release>>;

/**
 * `rival`: during a split the other side takes a later file, which crashes. `overlap`: a second command
 * brings another image.
 */
export const ACCIDENTS = [
  'no watcher',
  'dead judge',
  'reboot',
  'split',
  'rival',
  'overlap',
  'slow pull',
  'slow stop',
] as const;

export interface Step {
  command:
    | 'file'
    | 'only'
    | 'update'
    | 'restart'
    | 'secret set'
    | 'rollback'
    | 'stack rollback'
    | 'docker'
    | 'scale'
    | 'stop'
    | 'start';
  edits?: Edit[];
  /** Without edits, new containers of an existing image crash: the serving one, or that of a rollback. */
  flaw?: [Name, Flaw];
  accident?: (typeof ACCIDENTS)[number];
  thenReboots?: boolean;
}

export interface Sequence {
  seed?: number;
  action?: Stack['action'];
  steps: Step[];
}

export interface Stack {
  /** the `failure_action` of all services but the migration */
  action: 'rollback' | undefined;
  lists: Partial<Record<Name, Release[]>>;
  /** until a file works, the addresses and networks of these releases may last */
  leftovers: [Name, Release][];
  /** failed releases that may keep starting containers */
  trying: [Name, Release][];
  /** the last release of the service in front has been undone */
  isUndone: boolean;
  /** the services that `rollback STACK` takes back; null: the law does not say */
  lastFile: Name[] | null;
  replicas: number;
  password: number;
  isWorkerStopped: boolean;
}

/** Is added to the version of a step for the second command of an overlap or a split. */
export const SECOND_VERSION = 100;

/** After these accidents, a sound deploy may get either verdict. */
export const isUpset = ({ accident = 'no watcher' }: Step): boolean =>
  ['dead judge', 'reboot', 'split', 'rival'].includes(accident);

const back = ['back'];
const FIRST: Releases = {
  db: { version: 0, port: 5_432, networks: back },
  migrate: { version: 0, networks: back },
  web: { version: 0, port: 80, published: 8_080, route: 'shop.test', networks: ['front', 'back'] },
  worker: { version: 0, networks: back },
};

export const entriesOf = <T>(all: Partial<Record<Name, T>>) => Object.entries(all) as [Name, T][];
export const wantedIn = ({ lists }: Stack): Releases =>
  Object.fromEntries(entriesOf(lists).map(([name, list]) => [name, list.at(-1)]));
/** `app` is `web` after a rename. */
export const frontOf = (all: Partial<Record<Name, unknown>>): Name => (all.app ? 'app' : 'web');

export const firstStack = (action: Stack['action']): Stack => ({
  action,
  lists: Object.fromEntries(entriesOf(FIRST).map(([name, release]) => [name, [release]])),
  leftovers: [],
  trying: [],
  isUndone: false,
  lastFile: null,
  replicas: 2,
  password: 0,
  isWorkerStopped: false,
});

type Change = (file: Releases, version: number) => void;

const ofFront =
  (change: (release: Release, version: number) => Partial<Release>): Change =>
  (file, version) =>
    Object.assign(file[frontOf(file)]!, change(file[frontOf(file)]!, version));
const imageOf =
  (name: Name): Change =>
  (file, version) =>
    Object.assign(file[name]!, { version, flaw: undefined });

export const EDITS = {
  image: ofFront((_, version) => ({ version })),
  worker: imageOf('worker'),
  migration: imageOf('migrate'),
  database: imageOf('db'),
  'container port': ofFront((_, version) => ({ version, port: 3_000 + version })),
  'published port': ofFront((_, version) => ({ published: 8_080 + version })),
  domain: ofFront((_, version) => ({ route: `shop${version}.test` })),
  network: ofFront(({ networks }) => ({
    networks: networks.includes('back') ? ['front'] : ['front', 'back'],
  })),
  monitor: ofFront(({ monitor }) => ({ monitor: monitor === '11s' ? '12s' : '11s' })),
  'endpoint mode': ofFront(({ endpointMode }) => ({
    endpointMode: endpointMode === 'dnsrr' ? 'vip' : 'dnsrr',
  })),
  label: ofFront((_, version) => ({ team: `team${version}` })),
  'new service': (file, version) => {
    file.files = { version, port: 80, route: `${file[frontOf(file)]!.route}/files`, networks: ['front'] };
  },
  rename: (file, version) => {
    file.app = { ...file.web!, version };
    delete file.web;
  },
} satisfies Record<string, Change>;
export type Edit = keyof typeof EDITS;

/** Returns what the step asks for. A user edits the releases that serve. */
export function askedBy(stack: Stack, { edits = [], flaw }: Step, version: number): Releases {
  const file = structuredClone(wantedIn(stack));
  for (const edit of edits) EDITS[edit](file, version);
  if (flaw && edits.length > 0) file[flaw[0] === 'web' ? frontOf(file) : flaw[0]]!.flaw = flaw[1];
  return file;
}

export function changedBy(stack: Stack, step: Step, version: number): [Name, Release][] {
  const wanted = wantedIn(stack);
  return entriesOf(askedBy(stack, step, version)).filter(
    ([name, release]) =>
      JSON.stringify(release) !== JSON.stringify(wanted[name]) &&
      (step.command !== 'only' || name !== 'worker'),
  );
}

/** Returns the releases of a failed deploy that stay. All apps share a repository, so none counts as data. */
function staying(changed: [Name, Release][]): [Name, Release][] {
  const { migrate, db } = Object.fromEntries(changed) as Releases;
  // The apps wait for the migration, so they have not begun.
  if (migrate?.flaw) return changed.filter(([name]) => name === 'migrate' || name === 'db');
  return migrate || (db && !db.flaw) ? changed.filter(([, { flaw }]) => !flaw) : [];
}

/** Keeps only the last entry, where the law does not say what a rollback would bring. */
function forgetPast(stack: Stack): void {
  const front = frontOf(stack.lists);
  stack.lists[front] = stack.lists[front]!.slice(-1);
  stack.isUndone = false;
  stack.lastFile = null;
}

function deploy(stack: Stack, step: Step, version: number, works: boolean): void {
  const changed = changedBy(stack, step, version);
  const appended = works ? changed : staying(changed);
  const [names, lasting] = [changed, appended].map((all) => all.map(([name]) => name)) as [Name[], Name[]];
  const front = frontOf(stack.lists);
  const isFile = step.command === 'file' || step.command === 'only';
  const isPlain = stack.leftovers.length === 0 && names.every((name) => stack.lists[name]);
  if (stack.isUndone && !names.includes(front)) forgetPast(stack);
  if (works && step.command === 'file') Object.assign(stack, { leftovers: [], trying: [] });
  if (!works) stack.leftovers.push(...entriesOf(wantedIn(stack)).filter(([name]) => lasting.includes(name)));
  // A new service has nothing to go back to, so it keeps trying unless another service returns.
  if (!works && names.join() === 'files') stack.trying.push(...changed);
  for (const [name, release] of appended) stack.lists[name] = [...(stack.lists[name] ?? []), release];
  if (stack.lists.app) delete stack.lists.web;
  stack.isUndone = names.includes(front) && !lasting.includes(front);
  if (isFile) stack.lastFile = isPlain ? lasting.filter((name) => name !== 'migrate') : null;
  else stack.lastFile = works ? (stack.lastFile?.filter((name) => !names.includes(name)) ?? null) : null;
  if (step.accident === 'overlap') {
    // The second command takes the deploy over, and replaces an image that has not worked yet.
    stack.lists[front]!.at(-1)!.version += SECOND_VERSION;
    stack.lastFile = null;
  }
  if (isUpset(step)) forgetPast(stack);
}

/** Returns the stack after a step with this verdict. */
export function after(before: Stack, step: Step, version: number, works: boolean): Stack {
  const stack = structuredClone(before);
  const front = frontOf(stack.lists);
  const earlierOf = (name: Name): Release => stack.lists[name]!.at(-2)!;
  const { command } = step;
  if (step.edits) deploy(stack, step, version, works);
  else if (command === 'scale') stack.replicas = (stack.replicas % 3) + 1;
  else if (command === 'stop' || command === 'start') stack.isWorkerStopped = command === 'stop';
  else {
    // After an undo, a rollback finds its release serving. One that fails pauses.
    if (command === 'rollback' && !works) stack.trying.push([front, earlierOf(front)]);
    else if (command === 'rollback' && !stack.isUndone) stack.lists[front]!.push(earlierOf(front));
    if (command === 'stack rollback')
      for (const name of stack.lastFile!) stack.lists[name]!.push(earlierOf(name));
    if (command === 'secret set' && works) stack.password = version;
    if (command === 'secret set' || !works || stack.isUndone) forgetPast(stack);
    stack.lastFile = null;
  }
  return stack;
}
