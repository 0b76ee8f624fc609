/** `npm run bench -- NAME...`: measures shoal on real hosts, and other programs beside it in the same run. */

import { parseArgs } from 'node:util';
import type { App } from '../hosts/apps/recipes.ts';
import { SHOP_APPS } from '../hosts/apps/shop.ts';
import type { Bed, BedOptions } from '../hosts/bed.ts';
import { prepareImages, raiseBed } from '../hosts/bed.ts';
import { setUp } from '../hosts/setup.ts';
import type { Installed } from '../programs.ts';
import { apps } from './apps.ts';
import { backup } from './backup.ts';
import { bulk } from './bulk.ts';
import { commands, commandUpdates } from './commands.ts';
import { webConsole } from './console.ts';
import { DATA_TOOLS, data } from './data.ts';
import { largeData } from './data-large.ts';
import { deploy } from './deploy.ts';
import { DNS_TOOLS } from './dns/servers.ts';
import { dns, dnsAlone } from './dns.ts';
import { dockerApi } from './docker-api.ts';
import { downtime } from './downtime.ts';
import { encrypt } from './encrypt.ts';
import { entry, entryDomain } from './entry.ts';
import { createFigures, type Figures } from './figures.ts';
import { forwarding } from './forward.ts';
import { idle } from './idle.ts';
import { loss } from './loss.ts';
import { network } from './network.ts';
import { LAYOUT, sites } from './sites.ts';
import { soak } from './soak.ts';
import { stages } from './stages.ts';
import { start } from './start.ts';

interface Bench {
  run(bed: Bed, runs: number, figures: Figures): Promise<void>;
  /** runs instead with `--large` */
  large?: Bench['run'];
  hosts: number;
  layout?: BedOptions['sites'];
  /** runs only when it is named, since it is long or part of another benchmark */
  isExtra?: true;
  /** default 3 */
  runs?: number;
  /** commands that this benchmark needs, with their Debian packages */
  tools?: readonly Installed[];
  /** real programs whose images its hosts need */
  images?: readonly App[];
}

const NETWORK_TOOLS = ['haproxy', 'iperf3', 'wrk'] as const;

const ENTRY_TOOLS = ['caddy', 'haproxy', 'openssl', 'wrk'] as const;

const BENCHES: Readonly<Record<string, Bench>> = {
  deploy: { run: deploy, hosts: 5 },
  stages: { run: stages, hosts: 5 },
  commands: { run: commands, hosts: 3, images: SHOP_APPS },
  'commands-update': { run: commandUpdates, hosts: 3, isExtra: true, images: SHOP_APPS },
  start: { run: start, hosts: 1 },
  console: { run: webConsole, hosts: 3, tools: ['chromium'] },
  loss: { run: loss, hosts: 5 },
  downtime: { run: downtime, hosts: 2, images: ['postgres'] },
  idle: { run: idle, hosts: 5 },
  soak: { run: soak, hosts: 3, isExtra: true, runs: 180 },
  network: { run: network, hosts: 5, tools: NETWORK_TOOLS },
  encrypt: { run: encrypt, hosts: 6, tools: NETWORK_TOOLS },
  sites: { run: sites, hosts: 4, layout: LAYOUT, runs: 1, tools: NETWORK_TOOLS },
  apps: { run: apps, hosts: 3, runs: 1, tools: NETWORK_TOOLS, images: SHOP_APPS },
  bulk: { run: bulk, hosts: 2, tools: ['nc'] },
  forward: { run: forwarding, hosts: 2 },
  data: { run: data, large: largeData, hosts: 2, tools: DATA_TOOLS, images: ['postgres'] },
  backup: { run: backup, hosts: 1 },
  'docker-api': { run: dockerApi, hosts: 3 },
  entry: { run: entry, hosts: 3, tools: ENTRY_TOOLS },
  'entry-domain': { run: entryDomain, hosts: 2, isExtra: true, tools: ENTRY_TOOLS },
  dns: { run: dns, hosts: 1, tools: DNS_TOOLS },
  'dns-alone': { run: dnsAlone, hosts: 1, isExtra: true, tools: DNS_TOOLS },
};

/** Benchmarks without ordinary test hosts. They read their own flags and run only when they are named. */
const STANDALONE: Readonly<Record<string, () => Promise<{ main(args: string[]): Promise<number> }>>> = {
  scale: () => import('./scale/main.ts'),
  placement: () => import('./placement/main.ts'),
  size: () => import('./size.ts'),
  crowd: () => import('./crowd/main.ts'),
  'encrypt-kernel': () => import('./encrypt-kernel.ts'),
};

const say = (line: string): void => void process.stderr.write(`${line}\n`);

/** Prints progress on standard error, and only figures on standard output. */
async function main(args: string[]): Promise<number> {
  const [first = '', ...flags] = args;
  if (Object.hasOwn(STANDALONE, first)) return (await STANDALONE[first]!()).main(flags);
  const { values, positionals } = parseArgs({
    args,
    options: { runs: { type: 'string' }, large: { type: 'boolean' } },
    allowPositionals: true,
  });
  const whole = Object.keys(BENCHES).filter((name) => !BENCHES[name]?.isExtra);
  const names = positionals.length === 0 ? whole : positionals;
  const unknown = names.find((name) => !(name in BENCHES));
  if (unknown !== undefined) {
    const [real, standalone] = [BENCHES, STANDALONE].map((table) => Object.keys(table).join(', '));
    say(`bench: there is no '${unknown}' on real hosts: choose among ${real}, or one of ${standalone} alone`);
    return 2;
  }
  const runs = values.runs === undefined ? undefined : Number(values.runs);
  if (runs !== undefined && !(Number.isInteger(runs) && runs >= 1)) {
    say(`bench: --runs ${values.runs}: give a whole number, 1 or more`);
    return 2;
  }
  const tools = names.flatMap((name) => BENCHES[name]?.tools ?? []);
  const ready = await setUp(say, tools);
  if (!ready.ok) {
    say(`bench: this needs real hosts, but ${ready.why}`);
    return 1;
  }
  // Benchmarks measure until the containers run, and leave out the watch that follows.
  process.env['SHOAL_MONITOR'] = '0';
  for (const name of names) {
    const bench = BENCHES[name]!;
    await runBench(name, { ...bench, run: (values.large && bench.large) || bench.run }, runs);
  }
  return 0;
}

/** Runs a benchmark on its own bed, so that it does not inherit dead hosts of another one. */
async function runBench(name: string, bench: Bench, wanted?: number): Promise<void> {
  const { run, hosts, runs = 3, images = [] } = bench;
  const figures = createFigures();
  say(`${name}: raising ${hosts} host${hosts === 1 ? '' : 's'}`);
  const bed = await raiseBed({ name: `bench-${name}`, hosts, apps: images, sites: bench.layout });
  try {
    await prepareImages(bed);
    await run(bed, wanted ?? runs, figures);
  } finally {
    await bed.down();
    for (const line of figures.lines()) process.stdout.write(`${line}\n`);
  }
}

process.exitCode = await main(process.argv.slice(2)).catch((error: unknown) => {
  say(`bench: ${error instanceof Error ? error.message : String(error)}`);
  return 1;
});
