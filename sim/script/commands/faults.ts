/** Commands that break a simulated mesh. */
import { die, running, startEngine, stopEngine } from '../../engine/engine.ts';
import { keepSnapshot, restoreSnapshot } from '../../machine/disk.ts';
import { freeze, stallMain } from '../../machine/host.ts';
import { heal, split } from '../../mesh/mesh.ts';
import { cutBothWays } from '../../network/paths.ts';
import { millis, numberOption, word } from '../parse.ts';
import { type Handler, serviceId } from '../session.ts';
import { forEach, hostAt } from './mesh.ts';

export const faultCommands: Record<string, Handler> = {
  /** `cut h1 h2`: these two do not reach each other; all others do */
  cut: (session, args) => {
    const [a, b] = [hostAt(session, word(args, 0, 'a host')), hostAt(session, word(args, 1, 'another host'))];
    if (session.mesh) cutBothWays(session.mesh.net.paths, a.id, b.id);
  },

  /** `partition h1,h2 | h3,h4,h5` */
  partition: (session, args) => {
    const groups = args.words
      .filter((text) => text !== '|')
      .map((text) => text.split(',').map((name) => hostAt(session, name)));
    if (session.mesh) split(session.mesh, ...groups);
  },

  /** repairs every cut */
  heal: ({ mesh }) => {
    if (mesh) heal(mesh);
  },

  /** `disk h1 full`, `disk h1 free` */
  disk: (session, args) => {
    hostAt(session, word(args, 0, 'a host')).disk.isFull = word(args, 1, 'full or free') === 'full';
  },

  /** `lose h2 10`: every tenth row on h2's disk is lost, and its counters stay */
  lose: (session, args) => {
    const { rows } = hostAt(session, word(args, 0, 'a host')).disk;
    const every = Number(word(args, 1, 'every so many'));
    const lost = [...rows.keys()].filter((_, at) => at % every === 0);
    for (const key of lost) rows.delete(key);
    return [`${lost.length > 0 ? 'some' : 'no'} rows are lost`];
  },

  /** `snapshot h3` keeps a copy of the disk; `restore h3` puts it back, best while the agent is off */
  snapshot: (session, args) => forEach(session, args.words, (host) => keepSnapshot(host.disk)),
  restore: (session, args) => forEach(session, args.words, (host) => restoreSnapshot(host.disk)),

  /** `die h1 web exit=1`: the container of that service on h1 ends by itself */
  die: (session, args) => {
    const { engine } = hostAt(session, word(args, 0, 'a host'));
    const service = serviceId(session, word(args, 1, 'a service'));
    const victim = running(engine).find(({ claim }) => claim.startsWith(`${service}.`));
    if (!victim) throw new Error('nothing of that service runs there');
    die(engine, victim.name, numberOption(args, 'exit', 137));
  },

  /**
   * `engine-stop h1`: the engine stops and its containers end; `engine-lost h1`: they run on; `engine-start
   * h1`
   */
  'engine-stop': (session, args) =>
    forEach(session, args.words, (host) => stopEngine(host.engine, 'stopped')),
  'engine-lost': (session, args) =>
    forEach(session, args.words, (host) => stopEngine(host.engine, 'live-restore')),
  'engine-start': (session, args) => forEach(session, args.words, (host) => startEngine(host.engine)),

  /** `foreign h1 nginx port=80`: a container that does not belong to the mesh */
  foreign: (session, args) => {
    const { engine } = hostAt(session, word(args, 0, 'a host'));
    engine.foreign.set(word(args, 1, 'a name'), [numberOption(args, 'port', 0)]);
  },

  /**
   * `stall h1 2s`: the agent's main loop stalls, its heartbeats go on; `freeze h1 2s`: the whole agent stops
   */
  stall: (session, args) =>
    forEach(session, args.words.slice(0, 1), (host) => stallMain(host, millis(word(args, 1, 'a duration')))),
  freeze: (session, args) =>
    forEach(session, args.words.slice(0, 1), (host) => freeze(host, millis(word(args, 1, 'a duration')))),
};
