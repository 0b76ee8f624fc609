// The command for trying out a bed by hand: npm run hosts -- up 5
import { existsSync } from 'node:fs';
import { Command, CommanderError } from 'commander';
import { loadApps } from './apps/images.ts';
import { ALL_APPS, APPS } from './apps/recipes.ts';
import { attachBed, type Bed, environmentOf, type Hosts, prepareImages, raiseBed } from './bed.ts';
import { formMesh } from './mesh.ts';
import { initPidOf, onTerminal, runOnTerminal } from './power.ts';
import { setUp } from './setup.ts';
import { bedDir, load } from './state.ts';
import { tearDown } from './teardown.ts';
import { onMachine } from './vm/line.ts';
import { attachMachines, onLaptop, raiseMachines, setUpMachines, USER } from './vm/machines.ts';

const HINTS = `try:
  npm run hosts -- ps                    what every host does
  npm run hosts -- in 2 docker ps        a command inside host 2; no command: a shell
  npm run hosts -- in 1 shoal hosts      the hosts pull no images: use shoal/web:test or shoal/busybox:test
  npm run hosts -- kill 3                power loss; raise 3 brings it back
  npm run hosts -- partition 1,2 3,4,5   nobody hears the other side; heal ends it
  npm run hosts -- down                  takes all of it down`;
const LAPTOP_HINT =
  '  npm run hosts -- laptop shoal hosts    a command on a laptop whose ssh knows the machines';

// npm changes to the repository's folder, and tells the caller's by INIT_CWD.
const CALLERS_FOLDER = process.env.INIT_CWD ?? process.cwd();

const program = new Command('npm run hosts --')
  .description('Real Docker hosts on this machine, joined by cables that can be pulled.')
  .option('--name <bed>', 'which bed', 'shoal')
  .enablePositionalOptions()
  .exitOverride()
  .configureOutput({ outputError: (text, write) => write(text.replace(/^error: /, 'hosts: ')) });

const bedName = (): string => String(program.opts().name);
const bed = (): Bed => attachBed(bedName());
const isVirtual = (): boolean => load(bedName()).isVirtual === true;
const hosts = (): Hosts => (isVirtual() ? attachMachines(bedName()) : bed());

/** Reads a host's number, as `3` or `h3`. */
function number(text: string): number {
  const found = /^h?([1-9]\d?)$/.exec(text)?.[1];
  if (found === undefined) throw new UsageError(`'${text}' is not a host: give its number, such as 3`);
  return Number(found);
}

type UpOptions = { agents: boolean; network?: string; apps?: true; oldDocker?: string; vm?: true };

/** A wrong command line: exit code 2. */
class UsageError extends Error {}

program
  .command('up')
  .argument('[hosts]', 'how many', '5')
  .option('--no-agents', 'engines only')
  .option('--network <kind>', 'of the containers: vxlan, host-gw or none')
  .option('--old-docker <hosts>', "as 2,3: these have the machine's own Docker, and not a current one")
  .option('--apps', `with images of ${ALL_APPS.join(', ')}, made once from Debian's packages`)
  .option(
    '--vm',
    'virtual machines with Debian 13, set up by `shoal host add`; with --no-agents they have no Docker',
  )
  .description('raise hosts, each with an agent, in one mesh')
  .action(async (count: string, options: UpOptions) => {
    if (existsSync(`${bedDir(bedName())}/bed.json`)) {
      throw new Error(`bed ${bedName()} is up: take it down first, or give --name NAME before 'up'`);
    }
    const size = number(count);
    if (options.vm && options.oldDocker !== undefined)
      throw new UsageError(
        "--old-docker: virtual machines have Debian's Docker, so leave out one of the flags",
      );
    if (options.vm && options.apps && !options.agents)
      throw new UsageError(
        '--apps: virtual machines without agents have no Docker, so leave out one of the flags',
      );
    const ready = await (options.vm ? setUpMachines : setUp)(console.log);
    if (!ready.ok) throw new Error(ready.why);
    const started = performance.now();
    if (options.apps) console.log(`images: ${ALL_APPS.map((app) => APPS[app].tags[0]).join(' ')}`);
    await (options.vm ? upMachines : upHosts)(size, options);
    const hints = options.vm ? HINTS.replace(/^.* partition .*$/m, LAPTOP_HINT) : HINTS;
    console.log(`${count} hosts up in ${((performance.now() - started) / 1000).toFixed(1)} s\n${hints}`);
  });

const networkFlags = ({ network }: UpOptions): string[] =>
  network === undefined ? [] : ['--network', network];

async function upHosts(size: number, options: UpOptions): Promise<void> {
  const { agents } = options;
  const oldDocker = options.oldDocker?.split(',').map(number) ?? [];
  if (oldDocker.some((index) => index > size))
    throw new UsageError(`--old-docker ${options.oldDocker}: there are only ${size} hosts`);
  const flags = ['--rebalance', 'on', ...networkFlags(options)];
  const apps = options.apps ? ALL_APPS : [];
  const raised = await raiseBed({ name: bedName(), hosts: size, agents, flags, apps, oldDocker });
  await prepareImages(raised);
  if (agents) await formMesh(raised);
}

async function upMachines(size: number, options: UpOptions): Promise<void> {
  console.log('booting; without KVM that takes a minute, and each `shoal host add` some more');
  const raised = await raiseMachines(bedName(), size);
  const logins = raised.hosts().map(({ address }) => `${USER}@${address}`);
  if (!options.agents) return console.log(`logins: ${logins.join(' ')}`);
  for (const login of logins) {
    const add = ['shoal', 'host', 'add', login, '--install-packages', '--', ...networkFlags(options)];
    if ((await onTerminal(onLaptop(raised.laptop, add))) !== 0)
      throw new Error(`${login} was not added: look at it with 'npm run hosts -- in', or take the bed down`);
  }
  await prepareImages(raised);
  const sockets = raised.hosts().map(({ dockerSocket }) => dockerSocket);
  if (options.apps) await loadApps(ALL_APPS, sockets);
}

program
  .command('in')
  .argument('<host>')
  .argument('[command...]', 'a shell unless given')
  .passThroughOptions()
  .description('run a command inside a host')
  .action(async (text: string, command: string[]) => {
    const index = number(text);
    const argv = command.length > 0 ? command : ['bash'];
    const [host, initPid] = [hosts().host(index), initPidOf(load(bedName()), index)];
    process.exitCode = await (isVirtual()
      ? onTerminal(onMachine(host, argv, ...(process.stdin.isTTY ? ['-qt'] : [])))
      : runOnTerminal(initPid, argv, environmentOf(host), CALLERS_FOLDER));
  });

program
  .command('laptop')
  .argument('[command...]', 'a shell unless given')
  .passThroughOptions()
  .description('run a command on the laptop of virtual machines')
  .action(async (command: string[]) => {
    if (!isVirtual())
      throw new Error(`bed ${bedName()} has no laptop: raise it with 'up --vm', or use 'in 1'`);
    const argv = ['env', '-C', CALLERS_FOLDER, ...(command.length > 0 ? command : ['bash'])];
    process.exitCode = await onTerminal(onLaptop(attachMachines(bedName()).laptop, argv));
  });

program
  .command('kill')
  .argument('<host>')
  .description('power loss')
  .action((text: string) => hosts().kill(number(text)));

program
  .command('raise')
  .argument('<host>')
  .option('--address <address>', 'come back at another address of the subnet')
  .description('power on again')
  .action((text: string, options: { address?: string }) =>
    options.address === undefined ? hosts().raise(number(text)) : bed().raise(number(text), options),
  );

program
  .command('cut')
  .argument('<host>')
  .description('pull the cable')
  .action((text: string) => hosts().cut(number(text)));

program
  .command('heal')
  .argument('[host]', 'plug in its cable; without: all cables, no partition, no losses')
  .description('mend the network')
  .action(async (text?: string) => {
    if (text !== undefined) await hosts().heal(number(text));
    else if (!isVirtual()) await bed().healAll();
    else for (const { index } of hosts().hosts()) await hosts().heal(index);
  });

program
  .command('partition')
  .argument('<groups...>', 'as 1,2 3,4,5; hosts that share no group do not hear each other')
  .description('split the network')
  .action((groups: string[]) => bed().partition(groups.map((group) => group.split(',').map(number))));

program
  .command('loss')
  .argument('<host>')
  .argument('<probability>', '0 to 1')
  .description('lose packets that arrive at a host')
  .action((text: string, probability: string) => bed().loss(number(text), Number(probability)));

const agentActions = {
  start: (index: number) => bed().startAgent(index),
  stop: (index: number) => bed().stopAgent(index),
  kill: (index: number) => bed().stopAgent(index, 'SIGKILL'),
  freeze: (index: number) => bed().freeze(index),
  thaw: (index: number) => bed().thaw(index),
};

program
  .command('agent')
  .argument('<host>')
  .argument('<action>', Object.keys(agentActions).join(' | '))
  .description('the agent alone; containers stay')
  .action((text: string, action: string) => {
    const found = Object.entries(agentActions).find(([name]) => name === action)?.[1];
    if (!found) throw new UsageError(`'${action}': use one of ${Object.keys(agentActions).join(', ')}`);
    return found(number(text));
  });

program.command('ps').description('what every host does').action(printStatus);

program
  .command('down')
  .description('end and delete all of it')
  .action(() => tearDown(bedName()));

program
  .command('setup')
  .description('install what real hosts need')
  .action(async () => {
    const ready = await setUp(console.log);
    if (!ready.ok) throw new Error(ready.why);
    console.log('ready');
  });

async function printStatus(): Promise<void> {
  const rows = hosts()
    .status()
    .map(async ({ host, on, cut, loss, agentPid }) => {
      const ask = async (...argv: string[]): Promise<string> =>
        on && !(cut && isVirtual()) ? (await hosts().exec(host.index, argv)).stdout.trim() : '';
      const running = (await ask('docker', 'ps', '--quiet')).split('\n');
      const cable = [cut ? 'out' : 'in', ...(loss > 0 ? [`loses ${loss}`] : [])].join(', ');
      const agent = String((isVirtual() ? await ask('systemctl', 'is-active', 'shoal') : agentPid) || '-');
      return [
        host.name,
        host.address,
        on ? 'on' : 'off',
        cable,
        agent,
        String(running.filter(Boolean).length),
      ];
    });
  const table = [['HOST', 'ADDRESS', 'POWER', 'CABLE', 'AGENT', 'CONTAINERS'], ...(await Promise.all(rows))];
  for (const row of table)
    console.log(
      row
        .map((cell) => cell.padEnd(15))
        .join('')
        .trimEnd(),
    );
  const { groups } = load(bedName());
  if (groups.length > 0) console.log(`partition: ${groups.map((group) => group.join(',')).join(' | ')}`);
}

try {
  await program.parseAsync();
} catch (error) {
  if (error instanceof CommanderError) {
    process.exitCode = error.exitCode === 0 ? 0 : 2;
  } else {
    console.error(`hosts: ${error instanceof Error ? error.message : String(error)}`);
    process.exitCode = error instanceof UsageError ? 2 : 1;
  }
}
