/** Commands of outside observers: API clients that have read something, DNS clients, and readers of disks. */

import type { ServiceSpecPatch } from '../../../protocol/base/contract/spec.ts';
import { explainDns } from '../../../protocol/network/dns/explain.ts';
import { applyDelta, createMeshZone, type MeshZone } from '../../../protocol/network/dns/zone.ts';
import { running } from '../../engine/engine.ts';
import type { Host } from '../../machine/host.ts';
import { alive, stateOf } from '../../mesh/mesh.ts';
import { word } from '../parse.ts';
import { agreed, type Handler, serviceId, serviceIn, viewsOn } from '../session.ts';
import { hostAt } from './mesh.ts';
import { give } from './operator.ts';

export const clientCommands: Record<string, Handler> = {
  /** `read web on=b`: a client reads the service on b and keeps its version number for `post` */
  read: (session, args) => {
    const id = serviceId(session, word(args, 0, 'a service'));
    for (const view of viewsOn(session, args)) session.versionsRead.set(id, serviceIn(view, id).version);
  },

  /** `post web image=web:2 replicas=3 on=b`: a change that names the version which was last read */
  post: (session, args) => {
    const name = word(args, 0, 'a service');
    const { options } = args;
    const version = session.versionsRead.get(serviceId(session, name));
    if (version === undefined) throw new Error(`nobody has read ${name} yet`);
    const image = options.get('image');
    const replicas = options.get('replicas');
    const change: ServiceSpecPatch = {
      version,
      ...(image !== undefined && { image }),
      ...(replicas !== undefined && { replicas: Number(replicas) }),
    };
    return give(session, args, { command: 'update', service: name, change }).map((line) =>
      line.replaceAll(/\b\d{4,}\b/g, '(...)'),
    );
  },

  /**
   * `ask web on=h1 from=h2 type=SRV`: what the agent's DNS on h1 answers a client on h2; `from=elsewhere`:
   * one outside the mesh
   */
  ask: (session, args) => {
    const client = args.options.get('from');
    const named = args.options.get('on')?.split(',');
    const asked = session.mesh
      ? alive(session.mesh).filter(({ name }) => !named || named.includes(name))
      : [];
    return agreed(
      asked.map((host) => {
        const from = client === 'elsewhere' ? STRANGER : client ? hostAt(session, client).address : LOCAL;
        const name = word(args, 0, 'a name');
        const { status, answers } = explainDns(zoneOf(host), name, args.options.get('type') ?? 'A', from);
        const data = answers.map((answer) => answer.data).sort();
        return { name: host.name, lines: [`${status} ${data.join(', ')}`.trim()] };
      }),
    );
  },

  /** `stored`: kinds of rows that are on any disk */
  stored: (session) => {
    const rows = (session.mesh?.hosts ?? []).flatMap((host) => [...host.disk.rows.values()]);
    return [[...new Set(rows.map(({ kind }) => kind))].sort().join(' ') || 'none'];
  },

  /** `runs`: number of running containers in all */
  runs: (session) => {
    const hosts = session.mesh?.hosts ?? [];
    return [`${hosts.reduce((sum, host) => sum + running(host.engine).length, 0)} containers`];
  },

  /** `load h1 950`: sets the lasting CPU load of h1, in thousandths */
  load: (session, args) => {
    session.loads.set(hostAt(session, word(args, 0, 'a host')).name, Number(word(args, 1, 'a number')));
  },

  /** `expel h3`: an operator removes the host from the mesh */
  expel: (session, args) => give(session, args, { command: 'removeHost', host: word(args, 0, 'a host') }),
};

/** The zone of the host's DNS worker. It is empty until the agent has sent something. */
function zoneOf(host: Host): MeshZone {
  const zone = createMeshZone(stateOf(host).config.domain, host.id, ['127.0.0.0/8']);
  const { services, hosts } = host.agent?.process.zone ?? { services: new Map(), hosts: [] };
  if (hosts.length > 0) applyDelta(zone, { serial: 1, services: [...services], hosts });
  return zone;
}

const LOCAL = '127.0.0.1';
const STRANGER = '198.18.0.9';
