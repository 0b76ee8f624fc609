/** Commands that show what a simulated mesh presents to users: tasks, names, containers, messages. */

import type { ZoneService } from '../../../protocol/network/dns/zone-view.ts';
import { serviceTasks } from '../../../protocol/views/queries/tasks.ts';
import { running } from '../../engine/engine.ts';
import { alive } from '../../mesh/mesh.ts';
import { RESTLESS } from '../../network/fabric.ts';
import { type Args, millis, word } from '../parse.ts';
import {
  agreed,
  generationName,
  type Handler,
  type Session,
  serviceName,
  slotName,
  views,
  viewsOn,
} from '../session.ts';
import { forEach, runMesh } from './mesh.ts';

export const shownCommands: Record<string, Handler> = {
  /** `tasks`: tasks as `shoal ps` lists them, on every host */
  tasks: (session, args) => {
    const told = viewsOn(session, args).map(({ name, state }) => {
      const services = [...state.services.values()].sort((a, b) => (a.id < b.id ? -1 : 1));
      const tasks = services.flatMap((service) => serviceTasks(state, service));
      const lines = tasks.map((task) => `${task.name} ${task.host ?? '-'} ${task.state} ${task.image}`);
      return { name, lines: lines.length > 0 ? lines : ['none'] };
    });
    return agreed(told);
  },

  /**
   * `names`: what each host's DNS holds; `1@h2` is task 1 on h2, and `?` marks one that is left out while
   * others serve
   */
  names: ({ mesh }, args) => {
    const named = args.options.get('on')?.split(',');
    const asked = mesh ? alive(mesh).filter(({ name }) => !named || named.includes(name)) : [];
    const told = asked.map((host) => {
      const services = [...(host.agent?.process.zone.services.values() ?? [])].sort((a, b) =>
        a.id < b.id ? -1 : 1,
      );
      const lines = services.map(zoneLine);
      return { name: host.name, lines: lines.length > 0 ? lines : ['none'] };
    });
    return agreed(told);
  },

  /** `containers`: what really runs, by host, as the engines report it */
  containers: (session) => {
    const lines = (session.mesh?.hosts ?? []).flatMap((host) => {
      const ours = running(host.engine)
        .map(({ claim }) => claimText(session, claim))
        .sort();
      const others = [...host.engine.foreign.keys()].map((name) => `${name} (not ours)`);
      const all = [...ours, ...others];
      return all.length > 0 ? [`${host.name}: ${all.join(', ')}`] : [];
    });
    return lines.length > 0 ? lines : ['none'];
  },

  /** `started`: containers started since the last look, by host */
  started: (session) => {
    const lines: string[] = [];
    forEach(session, ['all'], (host) => {
      const fresh = host.engine.started
        .splice(0)
        .map(({ claim }) => claimText(session, claim))
        .sort();
      if (fresh.length > 0) lines.push(`${host.name}: ${fresh.join(', ')}`);
    });
    return lines.length > 0 ? lines : ['none'];
  },

  /** `touched`: operations on foreign containers */
  touched: (session) => {
    const lines: string[] = [];
    forEach(session, ['all'], (host) =>
      lines.push(...host.engine.touched.map((what) => `${host.name}: ${what}`)),
    );
    return lines.length > 0 ? lines : ['nothing'];
  },

  /**
   * `messages 20s`: what is sent in that time, by type, without heartbeats, probes and announcements;
   * `below=300`: only that there are fewer of each
   */
  messages: (session, args) => {
    const before = new Map(session.mesh?.net.sent);
    runMesh(session, millis(word(args, 0, 'a duration')));
    const lines = [...(session.mesh?.net.sent ?? [])]
      .filter(([type, count]) => !RESTLESS.has(type) && count > (before.get(type) ?? 0))
      .map(([type, count]) => `${type} ${amount(count - (before.get(type) ?? 0), args)}`);
    return lines.length > 0 ? lines.sort() : ['none'];
  },
};

/** The exact number, or only that it is below the limit in the script. */
function amount(count: number, args: Args): string {
  const below = args.options.get('below');
  return below !== undefined && count < Number(below) ? `fewer than ${below}` : String(count);
}

function zoneLine({ fullName, tasks }: ZoneService): string {
  const shown = tasks.map(
    (task) =>
      `${task.slot === task.hostName ? '' : `${task.slot}@`}${task.hostName}${task.suspect ? '?' : ''}`,
  );
  return `${fullName}: ${shown.join(' ') || 'no address'}`;
}

/** `web.1 g1`; a removed service keeps the name that it was created with. */
function claimText(session: Session, claim: string): string {
  const [slot = '', generation = ''] = claim.split('|');
  const [view] = views(session);
  const service = slot.split('.')[0] ?? '';
  const name = view
    ? slotName(session, view.state, slot)
    : `${serviceName(session, service)}.${slot.split('.')[1]}`;
  return `${name} ${generationName(session, service, generation)}`;
}
