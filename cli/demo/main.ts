/**
 * The demo: starts three agents, deploys, runs the scripted steps or waits for Ctrl-C, and removes
 * everything.
 */

import { join } from 'node:path';
import { durationText } from '../../protocol/base/text/duration-text.ts';
import { EXIT, messageOf } from '../base/failure.ts';
import { userOf } from '../connection/context.ts';
import { agentAt } from '../console/server/agents.ts';
import { type Served, serveConsole } from '../console/server/serve.ts';
import type { Plugs } from '../console/server/uplink.ts';
import { formMesh, lastWarnings, type OnEnd, powerOn, ROOT, startAgents } from './agents.ts';
import { shoalOn } from './command.ts';
import { chooseEngine, type Engine } from './engine.ts';
import { type Flags, HELP, readFlags } from './flags.mjs';
import { ensureImage, IMAGE } from './image.ts';
import { freePorts } from './ports.ts';
import { clearRun, cutPower } from './power.ts';
import { COMPOSE_FILE, createRun, HOST_NAMES, type Host, type Run, staleRuns } from './run.ts';
import { runInteractive } from './stay.ts';
import { createStep, type Step } from './steps.ts';
import { runScripted } from './story.ts';

const WARNINGS = 5;

const say = (line: string): void => {
  process.stdout.write(`${line}\n`);
};

const complain = (line: string): void => {
  process.stderr.write(`npm start: ${line}\n`);
};

/** Aborts at the first signal. Later signals change nothing, so that cleaning up is not interrupted. */
const untilSignalled = (): AbortSignal => {
  const stop = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => stop.abort(signal));
  return stop.signal;
};

const untilAborted = (signal: AbortSignal): Promise<never> =>
  new Promise((_, reject) => signal.addEventListener('abort', () => reject(signal.reason), { once: true }));

const demo = async (flags: Flags, signal: AbortSignal): Promise<number> => {
  await sweep();
  const engine = await chooseEngine(flags.engine, process.env);
  say(`three agents on this machine, each a host: ${HOST_NAMES.join(', ')}; engine: ${engine.note}`);
  const started = performance.now();
  const run = createRun(engine.url);
  const step = createStep(process.stdout, signal);
  let code: number = EXIT.failed;
  try {
    await Promise.race([play(flags, run, engine, step, signal), untilAborted(signal)]);
    code = EXIT.done;
  } catch (error) {
    if (signal.aborted) code = flags.once ? EXIT.failed : EXIT.done;
    else explain(run, error);
  } finally {
    if (signal.aborted) say(`\n${signal.reason}: removing everything`);
    await createStep(process.stdout)('clean up', () =>
      clearRun(run).then(() => `agents, containers and ${run.dir} are gone`),
    );
  }
  if (flags.once)
    say(
      code === EXIT.done
        ? `every step passed, ${durationText(performance.now() - started)}`
        : 'the demo failed',
    );
  return code;
};

const play = async (
  flags: Flags,
  run: Run,
  engine: Engine,
  step: Step,
  signal: AbortSignal,
): Promise<void> => {
  await step('raise', async () => {
    await startAgents(run, signal, tellEnd);
    return `${run.hosts.length} agents answer`;
  });
  await step('mesh', async () => {
    await formMesh(run, signal);
    return `${HOST_NAMES[0]} created it, the others joined with its invite, and all see each other`;
  });
  const { docker } = engine;
  if (docker) await step('image', async () => `${IMAGE} ${await ensureImage(docker)}`);
  const [counterPort] = await freePorts(1);
  const variables: Record<string, string> = { SHOAL_DEMO_PORT: String(counterPort) };
  // The process engine runs the server from the repository. In the image it lies where the compose file says.
  if (!docker) variables.SHOAL_DEMO_DIR = join(ROOT, 'cli', 'demo');
  await step('deploy', () => shoalOn(run, ['deploy', '-f', COMPOSE_FILE], variables));
  if (flags.once) return runScripted(run, step, signal);
  const { url, close } = await serveDemoConsole(run, signal, tellEnd);
  await runInteractive(run, variables, url, process.stdout, signal).finally(close);
};

/** Removes what crashed runs have left. */
const sweep = async (): Promise<void> => {
  for (const run of staleRuns()) {
    await clearRun(run);
    say(`removed the leftovers of an earlier run: ${run.dir}`);
  }
};

/**
 * Reports an agent that has ended unexpectedly, killed by the user or by a fault. Only a fault has left a
 * reason in the log.
 */
const tellEnd = (host: Host, killedBy: NodeJS.Signals | null): void => {
  if (!host.powered) return;
  const reason = killedBy ?? lastWarnings(host, 1)[0];
  say(
    `${host.name}'s agent has exited${reason === undefined ? '' : `: ${reason}`}; \`shoal host ls\` on another host shows it`,
  );
};

const explain = (run: Run, error: unknown): void => {
  complain(messageOf(error));
  for (const host of run.hosts) {
    for (const line of lastWarnings(host, WARNINGS)) complain(`${host.name}'s log: ${line}`);
  }
};

const main = async (): Promise<number> => {
  let flags: Flags;
  try {
    flags = readFlags(process.argv.slice(2));
  } catch (error) {
    complain(messageOf(error));
    return EXIT.usage;
  }
  if (flags.help) {
    say(HELP);
    return EXIT.done;
  }
  return demo(flags, untilSignalled());
};

try {
  process.exitCode = await main();
} catch (error) {
  complain(messageOf(error));
  process.exitCode = EXIT.failed;
}

/** Serves the console for the demo's hosts, with a power button for each. */
function serveDemoConsole(run: Run, signal: AbortSignal, onEnd: OnEnd): Promise<Served> {
  const caller = { name: userOf(process.env), right: 'admin' } as const;
  return serveConsole({
    agents: run.hosts.map(({ socket }) => agentAt('socket', socket, caller, process.env)),
    mesh: run.mesh ?? '',
    isReadOnly: false,
    plugs: plugsOf(run, signal, onEnd),
    tell: (line) => void process.stdout.write(`${line}\n`),
  });
}

function plugsOf(run: Run, signal: AbortSignal, onEnd: OnEnd): Plugs {
  /**
   * Power changes of one host run one at a time. Otherwise two tabs could start two agents, or kill the tasks
   * of a new one.
   */
  const turns = new Map<string, Promise<unknown>>();
  return {
    list: () => Object.fromEntries(run.hosts.map(({ name, powered }) => [name, powered])),
    set(name, isOn) {
      const turn = Promise.allSettled([turns.get(name)]).then(async () => {
        const host = run.hosts.find((one) => one.name === name);
        if (!host || host.powered === isOn) return;
        await (isOn ? powerOn(run, host, signal, onEnd) : cutPower(run, host));
      });
      turns.set(name, turn);
      return turn;
    },
  };
}
