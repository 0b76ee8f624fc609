/** Commands for a simulated mesh: its size, its time, and which machines run. */

import { createMemory } from '../../checks/check.ts';
import { sameView } from '../../checks/eventually-same-view.ts';
import type { ImageModel } from '../../engine/engine.ts';
import { restart, running } from '../../engine/engine.ts';
import { wipe } from '../../machine/disk.ts';
import { boot, cutPower, type Host, killAgent, startAgent } from '../../machine/host.ts';
import { reportLastingLoad } from '../../mesh/loads.ts';
import { alive, createMesh, runFor, runUntilTrue, stateOf } from '../../mesh/mesh.ts';
import { startTwin } from '../../mesh/twins.ts';
import { millis, numberOption, word } from '../parse.ts';
import type { Handler, Session } from '../session.ts';

const READY_WITHIN_MS = 10_000;
const REST_MS = 2_000;
const COPIES = '10.250.0.';
const SLICE_MS = 100;
const CPU_STEP_MILLE = 125;
const BUSIEST_MILLE = 875;

/** Images by name, whatever their tag. */
const IMAGES: Record<string, Partial<ImageModel>> = {
  slow: { healthyMs: 30_000 },
  big: { pullMs: 4_000 },
  sick: { healthyMs: null },
};

export const meshCommands: Record<string, Handler> = {
  /**
   * `hosts 5 labels=h3:disk=ssd`: h1 is idle and each next host is busier, so that auctions have one best
   * host
   */
  hosts: (session, args) => {
    const [labelled, label] = (args.options.get('labels') ?? '').split(/:(.*)/);
    const [key = '', value = ''] = (label ?? '').split('=');
    const mesh = createMesh({
      hosts: Number(word(args, 0, 'a number')),
      seed: numberOption(args, 'seed', 1),
      image: (name) => IMAGES[name.split(':')[0] ?? ''] ?? {},
      labels: (index) => (`h${index}` === labelled ? { [key]: value } : {}),
    });
    session.mesh = mesh;
    session.watching?.onMesh(mesh);
    runUntilTrue(
      mesh,
      READY_WITHIN_MS,
      () => sameView.look(mesh, createMemory()).length === 0,
      () => sameView.look(mesh, createMemory()).join(),
    );
    runMesh(session, REST_MS);
  },

  run: (session, args) => runMesh(session, millis(word(args, 0, 'a duration'))),

  /** `kill h3` cuts its power; `start h3` switches it on */
  kill: (session, args) => forEach(session, args.words, cutPower),
  start: (session, args) => forEach(session, args.words, boot),

  /** `agent-kill h1`: kill -9 of the agent alone; `agent-start h1` */
  'agent-kill': (session, args) => forEach(session, args.words, killAgent),
  'agent-start': (session, args) => forEach(session, args.words, startAgent),

  /** `move all`: new addresses that no host knows; best while the machines are off */
  move: (session, args) =>
    forEach(session, args.words, (host) => {
      host.address = host.address.replace(/^\d+/, (first) => String(Number(first) + 1));
    }),

  /** `copy h2`: another machine starts with the key and the store of h2, as clones of disks do */
  copy: (session, args) =>
    forEach(session, args.words, (host) => {
      if (session.mesh) startTwin(session.mesh, host, COPIES + (session.mesh.retired.size + 1));
    }),

  /** `retired`: machines whose agents have left their key to another one, and what still runs there */
  retired: ({ mesh }) => {
    const lines = [...(mesh?.retired.keys() ?? [])].map(
      ({ name, address, engine }) =>
        `${name}${address.startsWith(COPIES) ? ', the copy' : ''}: ${running(engine).length} containers`,
    );
    return lines.length > 0 ? lines : ['none'];
  },

  /** `wipe h2`: the store is lost; best while the agent is off */
  wipe: (session, args) => forEach(session, args.words, (host) => wipe(host.disk)),

  /** `engine-restart h1`: all containers of h1 end, its agent lives */
  'engine-restart': (session, args) =>
    forEach(session, args.words, (host) => restart(host.engine, `${host.engine.info.startId}+`)),
};

export function hostAt({ mesh }: Session, name: string): Host {
  const found = mesh?.hosts.find((host) => host.name === name);
  if (!found) throw new Error(`no host of the mesh is named ${name}`);
  return found;
}

/** `all` or names. */
export function forEach(session: Session, names: string[], act: (host: Host) => void): void {
  const hosts = names[0] === 'all' ? (session.mesh?.hosts ?? []) : names.map((name) => hostAt(session, name));
  for (const host of hosts) act(host);
}

/** Runs the mesh, and reports each host's load to its agent. */
export function runMesh(session: Session, ms: number): void {
  const { mesh } = session;
  if (!mesh) throw new Error('there is no mesh yet: begin with `hosts N`');
  for (let left = ms; left > 0; left -= SLICE_MS) {
    for (const host of alive(mesh)) {
      const busy = Math.min(BUSIEST_MILLE, mesh.hosts.indexOf(host) * CPU_STEP_MILLE);
      reportLoad(host, session.loads.get(host.name) ?? busy);
    }
    runFor(mesh, Math.min(SLICE_MS, left));
  }
}

function reportLoad(host: Host, cpuMille: number): void {
  if (stateOf(host).local.usage.cpuMille !== cpuMille) reportLastingLoad(host, { cpuMille, memoryMille: 0 });
}
