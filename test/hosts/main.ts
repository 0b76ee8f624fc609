// The command for trying out a bed by hand: npm run hosts -- up 5
import { existsSync } from 'node:fs';
import { Command, CommanderError } from 'commander';
import { loadApps } from './apps/images.ts';
import { ALL_APPS, APPS } from './apps/recipes.ts';
import { attachBed, type Bed, environmentOf, type Hosts, isServer, prepareImages, raiseBed } from './bed.ts';
import { clean } from './clean.ts';
import { laptopIn } from './laptop.ts';
import { formMesh, reachableHosts, siteFlags } from './mesh.ts';
import { initPidOf, onTerminal, runOnTerminal } from './power.ts';
import { serveDomains } from './public/by-hand.ts';
import { makeServers } from './servers.ts';
import { setUp } from './setup.ts';
import { isRented, type Layout } from './sites/layout.ts';
import { HOME_LINE, sitesOf } from './sites/sites.ts';
import { bedDir, load } from './state.ts';
import { tearDown } from './teardown.ts';
import { laptopDirOf, onMachine } from './vm/line.ts';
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
const HOME_HINT = '  npm run hosts -- home cut              the line drops; also: heal, new-address, off, on';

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

interface UpOptions {
  agents: boolean;
  network?: string;
  apps?: true;
  oldDocker?: string;
  vm?: true;
  ssh?: true;
  home?: string;
  slowLine?: true;
  cloud?: true;
}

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
  .option('--ssh', 'servers with Docker and sshd but without shoal, and a laptop for `shoal host add`')
  .option('--home <hosts>', 'as 2,3: these are behind a home router, and the others have public addresses')
  .option(
    '--slow-line',
    `the home line has ${HOME_LINE.delayMs} ms each way and ${HOME_LINE.megabits} Mbit/s`,
  )
  .option('--cloud', 'the rented hosts have private addresses, to which their public ones are forwarded')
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
    if (options.vm && options.ssh)
      throw new UsageError('--ssh: virtual machines always have an sshd, so use --vm --no-agents');
    if (options.home === undefined && (options.slowLine || options.cloud))
      throw new UsageError(
        '--slow-line and --cloud need two sites: add --home with its hosts, such as --home 2,3',
      );
    if (options.cloud && options.agents && !options.ssh)
      throw new UsageError(
        '--cloud: such hosts do not know their public addresses, so add --ssh and set them up yourself',
      );
    const ready = await (options.vm ? setUpMachines : setUp)(console.log);
    if (!ready.ok) throw new Error(ready.why);
    const started = performance.now();
    if (options.apps) console.log(`images: ${ALL_APPS.map((app) => APPS[app].tags[0]).join(' ')}`);
    await (options.vm ? upMachines : upHosts)(size, options);
    const hints = options.vm ? HINTS.replace(/^.* partition .*$/m, LAPTOP_HINT) : HINTS;
    console.log(`${count} hosts up in ${((performance.now() - started) / 1000).toFixed(1)} s\n${hints}`);
    if (options.ssh) console.log(LAPTOP_HINT);
    if (options.home !== undefined) console.log(HOME_HINT);
  });

function layoutOf({ home, slowLine, cloud }: UpOptions): Layout | undefined {
  if (home === undefined) return undefined;
  return { home: home.split(',').map(number), line: slowLine && HOME_LINE, cloud, decoy: true };
}

/** Returns the address at which the laptop and visitors reach a host. */
const outerAddress = (index: number): string =>
  isRented(load(bedName()), index) ? sitesOf(hosts()).publicAddress(index) : hosts().host(index).address;

function printLogins(user: string): void {
  const logins = load(bedName()).hosts.map(({ index }) => `${user}@${outerAddress(index)}`);
  console.log(`logins: ${logins.join(' ')}`);
}

const networkFlags = ({ network }: UpOptions): string[] =>
  network === undefined ? [] : ['--network', network];

async function upHosts(size: number, options: UpOptions): Promise<void> {
  const agents = options.agents && !options.ssh;
  const oldDocker = options.oldDocker?.split(',').map(number) ?? [];
  if (oldDocker.some((index) => index > size))
    throw new UsageError(`--old-docker ${options.oldDocker}: there are only ${size} hosts`);
  const flags = ['--rebalance', 'on', ...networkFlags(options)];
  const apps = options.apps ? ALL_APPS : [];
  const sites = layoutOf(options);
  const raised = await raiseBed({ name: bedName(), hosts: size, agents, flags, apps, oldDocker, sites });
  await prepareImages(raised);
  if (agents) await formMesh(raised, { isEncrypted: true });
  if (!options.ssh) return;
  await makeServers(raised);
  printLogins('ubuntu');
}

async function upMachines(size: number, options: UpOptions): Promise<void> {
  console.log('booting; without KVM that takes a minute, and each `shoal host add` some more');
  const raised = await raiseMachines(bedName(), size, [], layoutOf(options));
  if (!options.agents) return printLogins(USER);
  for (const host of raised.hosts()) {
    const login = `${USER}@${host.address}`;
    const flags = [...siteFlags(bedName(), host), '--install-packages', '--', ...networkFlags(options)];
    const add = ['shoal', 'host', 'add', login, ...flags];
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
  .description('run a command on the laptop of `up --ssh` or `up --vm`')
  .action(async (command: string[]) => {
    const dir = laptopDirOf(hosts().host(1));
    if (!existsSync(dir))
      throw new Error(`bed ${bedName()} has no laptop: raise it with 'up --ssh' or 'up --vm', or use 'in 1'`);
    const argv = ['env', '-C', CALLERS_FOLDER, ...(command.length > 0 ? command : ['bash'])];
    process.exitCode = await onTerminal(onLaptop(laptopIn(dir), argv));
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
    const found = actionOf(agentActions, action);
    if (isServer(bed().host(number(text))))
      throw new Error(`this agent is an installed one: do that inside, with 'npm run hosts -- in ${text}'`);
    return found(number(text));
  });

function actionOf<Action>(actions: Record<string, Action>, name: string): Action {
  if (Object.hasOwn(actions, name)) return actions[name]!;
  throw new UsageError(`'${name}': use one of ${Object.keys(actions).join(', ')}`);
}

const homeActions = {
  cut: () => sitesOf(hosts()).cutLine(),
  heal: () => sitesOf(hosts()).healLine(),
  'block-tunnel': () => sitesOf(hosts()).block('udp dport 7949'),
  'new-address': async () => console.log(await sitesOf(hosts()).changeAddress()),
  off: () => sitesOf(hosts()).powerOff(),
  on: () => sitesOf(hosts()).powerOn(),
};

program
  .command('home')
  .argument('<action>', Object.keys(homeActions).join(' | '))
  .description('the line, the address and the power of the site of `up --home`')
  .action((action: string) => actionOf(homeActions, action)());

program
  .command('ca')
  .argument('[host]', 'where the names lead; default: the first host that is not at home')
  .description('serve DNS and certificates for *.test, until Ctrl-C')
  .action((text?: string) => {
    const index = text === undefined ? reachableHosts(hosts())[0]!.index : number(text);
    return serveDomains(hosts(), outerAddress(index));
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

program
  .command('clean')
  .description('delete the downloads and images of the tests; installed packages stay')
  .action(clean);

async function printStatus(): Promise<void> {
  const rows = hosts()
    .status()
    .map(async ({ host, on, cut, loss, agentPid }) => {
      const ask = async (...argv: string[]): Promise<string> =>
        on && !(cut && isVirtual()) ? (await hosts().exec(host.index, argv)).stdout.trim() : '';
      const running = (await ask('docker', 'ps', '--quiet')).split('\n');
      const cable = [cut ? 'out' : 'in', ...(loss > 0 ? [`loses ${loss}`] : [])].join(', ');
      const pid = isServer(host) ? await ask('pgrep', '--oldest', '--full', 'agent/main') : agentPid;
      const agent = String((isVirtual() ? await ask('systemctl', 'is-active', 'shoal') : pid) || '-');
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
  const { groups, sites } = load(bedName());
  if (groups.length > 0) console.log(`partition: ${groups.map((group) => group.join(',')).join(' | ')}`);
  if (!sites) return;
  const { homeAddress, decoyPackets } = sitesOf(hosts());
  const line = [sites.isCut ? 'is cut' : 'is up', ...sites.blocked].join(', and drops ');
  console.log(`home: ${sites.home.join(',')} behind ${homeAddress()}; the line ${line}`);
  const strays = sites.decoy ? await decoyPackets() : [];
  for (const packets of strays) console.log(`sent to a private address of the home: ${packets}`);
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
