/**
 * Makes clocks, random numbers and timers throw during a run. This finds uses that no linter sees, such as in
 * a dependency. The globals are put back at the end.
 */
type Forbidden = [owner: object, name: string, instead: unknown];

function forbid(name: string): () => never {
  return function forbidden(): never {
    throw new Error(`a run used ${name}: time and chance come in as values only`);
  };
}

/** A `Date` of a given moment is allowed: it is a value. */
const GIVEN_DATES_ONLY = new Proxy(Date, {
  apply: forbid('Date'),
  construct: (target, args) => (args.length > 0 ? Reflect.construct(target, args) : forbid('new Date()')()),
  get: (target, name) => (name === 'now' ? forbid('Date.now') : Reflect.get(target, name)),
});

const NO_DATES = Object.assign(forbid('Date'), { now: forbid('Date.now') });

const FORBIDDEN: Forbidden[] = [
  ...(
    [
      [Math, 'random'],
      [performance, 'now'],
      [globalThis, 'setTimeout'],
      [globalThis, 'setInterval'],
      [globalThis, 'setImmediate'],
      [globalThis, 'queueMicrotask'],
      [process, 'nextTick'],
      [process, 'hrtime'],
      [globalThis, 'fetch'],
      [crypto, 'randomUUID'],
      [crypto, 'getRandomValues'],
    ] satisfies [object, string][]
  ).map(([owner, name]): Forbidden => [owner, name, forbid(name)]),
];

/**
 * Runs `run` without clocks, random numbers and timers. `dates`: whether it may make a `Date` of a given
 * moment; a step of the core needs none.
 */
export function withoutAmbient<T>(run: () => T, dates: 'given' | 'none' = 'given'): T {
  const forbidden: Forbidden[] = [
    [globalThis, 'Date', dates === 'given' ? GIVEN_DATES_ONLY : NO_DATES],
    ...FORBIDDEN,
  ];
  const before = forbidden.map(([owner, name]) => Object.getOwnPropertyDescriptor(owner, name));
  for (const [owner, name, value] of forbidden)
    Object.defineProperty(owner, name, { value, configurable: true, writable: true });
  try {
    return run();
  } finally {
    forbidden.forEach(([owner, name], i) => {
      const was = before[i];
      if (was) Object.defineProperty(owner, name, was);
      else Reflect.deleteProperty(owner, name);
    });
  }
}
