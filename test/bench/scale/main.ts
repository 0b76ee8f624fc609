/**
 * `npm run bench -- scale [--hosts 10,100]`: what a host pays as its mesh grows. README.md says what is
 * extrapolated.
 */
import { parseArgs } from 'node:util';
import { createFigures } from '../figures.ts';
import type { Fleet } from './fleet.ts';
import { createLight } from './light.ts';
import { burst, change, churn, type Report, rack, rest } from './scenarios.ts';
import { createWhole } from './whole.ts';

const SIZES = '10,100,1000,10000';
const [FEWEST, MOST] = [10, 50_000];
/** Above this size whole meshes take too much time and memory. */
const MOST_WHOLE = 100;
const SLOTS = 1_000;

const LEGEND = `scale: names end in the number of hosts and the model. Bytes sent, messages and processor time are for one host.
  whole  every host is a real core (up to ${MOST_WHOLE} hosts). Only network, disks, engines and signatures are simulated.
  light  extrapolated: one real core holds the rows of all hosts, and the others are stand-ins on the real rings.
         The core's own traffic and processor time are measured. When others accuse, what they write after a boot,
         their claims (copies of the core's) and the time of a flood along the rings are modelled.
  Processor time leaves out libp2p, real signatures, the store and DNS.`;

const say = (line: string): void => void process.stderr.write(`${line}\n`);

/** Returns the sizes that the flags ask for, or one line that says what is wrong with them. */
export function readSizes(args: string[]): number[] | string {
  const options = { hosts: { type: 'string' } } as const;
  const { tokens } = parseArgs({ args, options, strict: false, tokens: true });
  const given: string[] = [];
  for (const token of tokens) {
    if (token.kind !== 'option' || token.name !== 'hosts')
      return `'${args[token.index]}' is unknown: the only flag is --hosts, such as --hosts 10,100`;
    given.push(token.value ?? '');
  }
  const words = (given.length > 0 ? given.join() : SIZES).split(',').map((word) => word.trim());
  const wrong = words.find((word) => !/^\d+$/.test(word) || Number(word) < FEWEST || Number(word) > MOST);
  if (wrong === undefined) return [...new Set(words.map(Number))];
  return `--hosts '${wrong}' is no size: give whole numbers from ${FEWEST} to ${MOST}, such as --hosts 10,100`;
}

export async function main(args: string[]): Promise<number> {
  const sizes = readSizes(args);
  if (typeof sizes === 'string') {
    say(`bench: scale: ${sizes}`);
    return 2;
  }
  say(LEGEND);
  // Without this the first figures would mostly be the time of the compiler.
  play(createLight(FEWEST), () => undefined);
  for (const size of sizes) {
    if (size <= MOST_WHOLE) print(size, 'whole', createWhole);
    print(size, 'light', createLight);
  }
  return 0;
}

function print(size: number, model: string, create: (size: number) => Fleet): void {
  say(`scale: ${size} hosts, ${model}`);
  const figures = createFigures();
  play(create(size), (name, unit, value) => figures.add(`scale_${name}_${size}_${model}`, unit, value));
  for (const line of figures.lines()) process.stdout.write(`${line}\n`);
}

function play(fleet: Fleet, report: Report): void {
  rest(fleet, report);
  change(fleet, report);
  churn(fleet, report);
  rack(fleet, report);
  burst(fleet, report, SLOTS);
}
