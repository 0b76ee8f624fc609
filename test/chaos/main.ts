// `npm run chaos -- --seed 7 --minutes 10`: a real application on real hosts, under random commands and
// faults.
import { join } from 'node:path';
import { Command, InvalidArgumentError } from 'commander';
import { messageOf } from '../hosts/run.ts';
import { runChaos } from './run.ts';

function wholeNumber(text: string): number {
  if (!/^\d{1,15}$/.test(text)) throw new InvalidArgumentError('Give a whole number, such as 7.');
  return Number(text);
}

const { seed, minutes, steps, sites } = new Command('npm run chaos --')
  .description('Every fifth seed begins with the agents of release 0.8, unless it has sites.')
  .option('--seed <number>', 'decides the steps and their order', wholeNumber, 1)
  .option('--minutes <number>', 'begin no round after this time', wholeNumber, 10)
  .option('--steps <list>', 'play these rounds instead, such as power-loss:owner+deploy:staging,prune:h2')
  .option('--sites', 'put h1, and with an odd seed also h2, behind a home router on a slow line')
  .parse()
  .opts<{ seed: number; minutes: number; steps?: string; sites?: true }>();
const home = seed % 2 === 0 ? [1] : [1, 2];

try {
  const { breaches, rounds, folder } = await runChaos({
    seed,
    minutes,
    steps,
    isOlder: seed % 5 === 0 && !sites,
    home: sites && home,
    say: console.log,
  });
  for (const { promise, text } of breaches) console.log(`${promise}: ${text}`);
  if (breaches.length > 0)
    console.log(
      `again: npm run chaos -- --seed ${seed}${sites ? ' --sites' : ''} --steps '${rounds.join(',')}'`,
    );
  console.log(`timeline: ${join(folder, 'timeline.html')}`);
  console.log(
    `seed ${seed}: ${rounds.length} rounds, ${breaches.length > 0 ? 'FAILED' : 'the promises hold'}`,
  );
  process.exit(breaches.length > 0 ? 1 : 0);
} catch (error) {
  console.error(`chaos: ${messageOf(error)}`);
  process.exit(2);
}
