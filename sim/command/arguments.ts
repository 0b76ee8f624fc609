/** Reads the command line of `npm run sim` into one request. A mistake is a UsageError of one line. */
import { parseArgs } from 'node:util';
import type { PlanOptions } from '../run/plan.ts';
import type { Placing } from './place.ts';

export const USAGE = `npm run sim -- SEED            one seed: its options, phases, result and timeline
npm run sim -- --seeds N       N seeds in brief, from seed --from S on (default: 1)
npm run sim -- --long [M]      as many seeds as M minutes allow (default: 60)
npm run sim -- --scenario NAME a transcript of test/script, or a recording of test/script/seeds
npm run sim -- replay FILE     a recording: its phases, result and timeline
npm run sim -- shrink SEED     finds the smallest recording that fails like this seed; also: shrink FILE
npm run sim -- --place N       places N tasks on --hosts (default: 10) whose work takes time, and prints the costs

  --hosts N        number of hosts, instead of the seed's own
  --minutes M      virtual minutes of faults, instead of the seed's own
  --flat           puts containers on the overlay network
  --sites          also puts h2, h4 and h6 behind a router, 40 ms away
  --jobs N         seeds played at the same time (default: 2)
  --html FILE      also writes a page with timeline, hosts, links and slots over time
  --verbose        shows every message in full
  --within M       with --seeds: begins no further seed after M minutes
  --digests        with --seeds: prints SEED DIGEST for each seed
  --no-shrink      names a failing seed without shrinking it
  --services N     with --place: divides the tasks among N services (default: 1)
  --slowdown N     with --place: gives each host 1/N of a core (default: 1)
  --lose N         with --place: then cuts the power of N hosts`;

export class UsageError extends Error {}

export interface Common {
  options: PlanOptions;
  html: string | null;
  verbose: boolean;
  shrinks: boolean;
}

export type Request = Common &
  (
    | { do: 'help' }
    | { do: 'one'; seed: number }
    | { do: 'many'; from: number; seeds: number; minutes: number | null; jobs: number; digests: boolean }
    | { do: 'long'; from: number; minutes: number; jobs: number }
    | ({ do: 'place' } & Placing)
    | { do: 'scenario'; name: string }
    | { do: 'replay'; file: string }
    | { do: 'shrink'; target: string }
  );

const FLAGS = {
  help: { type: 'boolean', short: 'h' },
  seeds: { type: 'string' },
  from: { type: 'string' },
  long: { type: 'string' },
  scenario: { type: 'string' },
  place: { type: 'string' },
  services: { type: 'string' },
  slowdown: { type: 'string' },
  lose: { type: 'string' },
  hosts: { type: 'string' },
  minutes: { type: 'string' },
  flat: { type: 'boolean' },
  sites: { type: 'boolean' },
  jobs: { type: 'string' },
  within: { type: 'string' },
  html: { type: 'string' },
  verbose: { type: 'boolean' },
  digests: { type: 'boolean' },
  'no-shrink': { type: 'boolean' },
} as const;

const LONG_MINUTES = '60';
const DEFAULT_JOBS = 2;
const MAX_HOSTS = 200;
const PLACING_HOSTS = 10;

export function parseRequest(args: readonly string[]): Request {
  const { values, positionals } = split(args);
  const common: Common = {
    options: {
      ...(values.hosts !== undefined && { hosts: whole('--hosts', values.hosts, 1, MAX_HOSTS) }),
      ...(values.minutes !== undefined && {
        chaosMs: Math.round(positive('--minutes', values.minutes) * 60_000),
      }),
      ...(values.flat && { isFlat: true }),
      ...(values.sites && { isFlat: true, home: ['h2', 'h4', 'h6'] }),
    },
    html: values.html ?? null,
    verbose: values.verbose ?? false,
    shrinks: !values['no-shrink'],
  };
  const from = values.from === undefined ? 1 : whole('--from', values.from, 0);
  const jobs = values.jobs === undefined ? DEFAULT_JOBS : whole('--jobs', values.jobs, 1, 64);
  const chosen = [values.seeds, values.long, values.scenario, values.place, positionals[0]].filter(
    (word) => word !== undefined,
  );
  if (values.help || args.length === 0) return { ...common, do: 'help' };
  if (chosen.length > 1)
    throw new UsageError(`choose one of SEED, --seeds, --long, --scenario, --place, replay and shrink`);
  refuseUnfit(values, positionals);
  if (values.seeds !== undefined) {
    const seeds = whole('--seeds', values.seeds, 1);
    const minutes = values.within === undefined ? null : positive('--within', values.within);
    return { ...common, do: 'many', from, seeds, minutes, jobs, digests: values.digests ?? false };
  }
  if (values.long !== undefined)
    return { ...common, do: 'long', from, minutes: positive('--long', values.long), jobs };
  if (values.scenario !== undefined) return { ...common, do: 'scenario', name: values.scenario };
  if (values.place !== undefined)
    return { ...common, do: 'place', ...placingOf(values.place, values, common.options.hosts) };
  return { ...common, ...ofWords(positionals) };
}

function placingOf(word: string, values: Values, hosts = PLACING_HOSTS): Placing {
  const tasks = whole('--place', word, 1);
  const services = whole('--services', values.services ?? '1', 1, tasks);
  if (tasks % services !== 0)
    throw new UsageError(`--services: choose a number that divides the ${tasks} tasks evenly`);
  const slowdown = whole('--slowdown', values.slowdown ?? '1', 1);
  const lost = whole('--lose', values.lose ?? '0', 0, hosts - 1);
  return { hosts, services, replicas: tasks / services, slowdown, lost };
}

type Words = { do: 'one'; seed: number } | { do: 'replay'; file: string } | { do: 'shrink'; target: string };

function ofWords([first = '', second, ...rest]: string[]): Words {
  if (rest.length > 0) throw new UsageError(`'${rest[0]}' is one word too many`);
  if (first === 'replay' || first === 'shrink') {
    if (second === undefined)
      throw new UsageError(`${first} needs a ${first === 'replay' ? 'FILE' : 'SEED or a FILE'}`);
    return first === 'replay' ? { do: 'replay', file: second } : { do: 'shrink', target: second };
  }
  if (second !== undefined)
    throw new UsageError(`'${second}' is one word too many: for many seeds use --seeds N --from S`);
  return { do: 'one', seed: whole('SEED', first, 0) };
}

function split(args: readonly string[]): { values: Values; positionals: string[] } {
  // `--long` may stand alone, which `parseArgs` does not support
  const full = args.flatMap((word, i) =>
    word === '--long' && !/^\d/.test(args[i + 1] ?? '') ? ['--long', LONG_MINUTES] : [word],
  );
  try {
    return parseArgs({ args: full, options: FLAGS, allowPositionals: true, strict: true });
  } catch (error) {
    const [line = ''] = (error instanceof Error ? error.message : String(error)).split('. ');
    throw new UsageError(line);
  }
}

type Values = { [K in keyof typeof FLAGS]?: (typeof FLAGS)[K]['type'] extends 'boolean' ? boolean : string };

/** Refuses flags that would have no effect. */
function refuseUnfit(values: Values, positionals: string[]): void {
  const isMany = values.seeds !== undefined || values.long !== undefined;
  const isFile = values.scenario !== undefined || positionals[0] === 'replay';
  const unfit: [boolean, (keyof Values)[], string][] = [
    [!isMany, ['from', 'jobs'], 'goes with --seeds or --long'],
    [values.seeds === undefined, ['digests', 'within'], 'goes with --seeds'],
    [isMany, ['verbose', 'html'], 'goes with one seed, replay, shrink or --scenario'],
    [isFile, ['hosts', 'minutes', 'flat', 'sites'], 'is fixed by the scenario'],
    [values.place === undefined, ['services', 'slowdown', 'lose'], 'goes with --place'],
    [
      values.place !== undefined,
      ['minutes', 'flat', 'sites', 'verbose', 'html', 'no-shrink'],
      'does not go with --place',
    ],
  ];
  for (const [applies, names, why] of unfit) {
    const found = names.find((name) => applies && values[name] !== undefined);
    if (found) throw new UsageError(`--${found} ${why}`);
  }
}

function whole(name: string, word: string, least: number, most = Number.MAX_SAFE_INTEGER): number {
  const number = Number(word);
  if (/^\d+$/.test(word) && number >= least && number <= most) return number;
  const range = most === Number.MAX_SAFE_INTEGER ? `from ${least} on` : `from ${least} to ${most}`;
  throw new UsageError(`${name}: '${word}' is not a whole number ${range}`);
}

function positive(name: string, word: string): number {
  const number = Number(word);
  if (/^\d+(\.\d+)?$/.test(word) && number > 0) return number;
  throw new UsageError(`${name}: '${word}' is not a number of minutes above 0`);
}
