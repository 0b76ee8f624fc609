/** Serves the console for the demo's hosts, with a power button for each. */

import { userOf } from '../connection/context.ts';
import { agentAt } from '../console/server/agents.ts';
import { type Served, serveConsole } from '../console/server/serve.ts';
import type { Plugs } from '../console/server/uplink.ts';
import { type OnEnd, powerOn } from './agents.ts';
import { cutPower } from './power.ts';
import type { Run } from './run.ts';

export function serveDemoConsole(run: Run, signal: AbortSignal, onEnd: OnEnd): Promise<Served> {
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
  /** Power changes of one host run one at a time. Otherwise two tabs could start two agents, or kill the tasks of a new one. */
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
