/**
 * The mesh in the view of the naming module and the DNS worker. It is derived from live claims, never edited.
 */

import type { IpBlock } from '../../base/addresses/range.ts';
import type { HostId } from '../../base/identity.ts';
import type { PassingNames } from '../../model/services/deferred.ts';
import type { Generation } from '../../rows/records/generation.ts';

export interface ZoneTask {
  /** slot index of a replicated service, or the host's name for a global one */
  slot: string;
  /** tells the releases behind a domain apart (rule E30); a guest has none */
  generation?: Generation;
  host: HostId;
  hostName: string;
  /** empty for a host of another site that has no public address (rule N25) */
  hostAddress: string;
  /** it runs at another site (rule N26) */
  isFar?: true;
  /** the container's own address; only for clients on the same host (rule N2), unless it is `flat` */
  containerAddress?: string;
  /** the address belongs to the overlay network and means the same container everywhere on it */
  flat?: true;
  /** this host cannot reach the address, so it counts as if it were not flat */
  lost?: true;
  /**
   * The task runs on another host of an encrypted mesh, so clients on this host never get that host's address
   * (rule X3). `ingress`: this host's own published ports lead to the service. `direct`: only the container's
   * address does.
   */
  overlayOnly?: 'ingress' | 'direct';
  /** the names that Docker would give its container, in lower case (rule N28) */
  names?: string[];
  ports: ZonePort[];
  /** its own port for each port of the service's domains, where they differ (rule E3) */
  routed?: Record<number, number>;
  /** left out of answers while other tasks remain (rule V4) */
  suspect: boolean;
  /** left out of ports and domains while other tasks remain (rule C32) */
  isNotListening?: true;
}

export const slotOfZoneTask = ({ slot }: ZoneTask): string => slot;

/** A port of a task. `published` is the port at the host's address; 0: it is not published. */
export interface ZonePort {
  name?: string;
  protocol: 'tcp' | 'udp';
  target: number;
  published: number;
}

/** A service. Without tasks its name still exists, but has no addresses (NODATA, not NXDOMAIN). */
export interface ZoneService {
  id: string;
  /** name within its stack: `web` in stack `shop`, with the full service name `shop_web` */
  name: string;
  /** full service name, which is answered too */
  fullName: string;
  stack?: string;
  /** on the overlay network, only services that share one of these reach each other; absent: all do */
  networks?: string[];
  /** further networks of this host's containers of earlier releases, by their addresses (rule L15) */
  formerNetworks?: Record<string, string[]>;
  /** it has no names any more, and is only listed for its `clients` */
  isRemoved?: true;
  /** part of a clone: only the clone's own tasks find it by a name without its stack */
  isClone?: true;
  /** the younger of two services that both sides of a partition have created; it may have other data */
  isDuplicate?: true;
  /** it has data and should run, so it keeps a shared name although it has no task */
  isAwaited?: true;
  /** its tasks belong to their hosts, since it is global or each replica has volumes of its own (rule N27) */
  isHostBound?: true;
  /** its tasks are named after their hosts */
  isGlobal?: true;
  /** the hostname that all its containers get, in lower case (rule N28) */
  hostname?: string;
  /** further names within its stack */
  aliases?: string[];
  /** the names that a deploy is giving to another service (rule C91) */
  passing?: PassingNames;
  /** resolvers that its containers want to be asked for names outside the mesh; absent: those of the host */
  resolvers?: string[];
  /** it sets search domains, which replace those of the host */
  hasOwnSearch?: true;
  /** the healthy tasks; while there is none, those that were healthy before (rule C54) */
  tasks: ZoneTask[];
  /** the other tasks that run, in slots that have no healthy one (rule N11) */
  starting?: ZoneTask[];
  /**
   * this host's containers that are in neither list, since they start or will end soon; they ask for names
   * too
   */
  clients?: [address: string, slot: string][];
  /** absent: the service has no addresses of its own */
  addresses?: ServiceVips;
}

/** The addresses of a service that outlive its containers (rule L3). */
export interface ServiceVips {
  block: IpBlock;
  /**
   * what the name gives to tasks of other services: one address, one for each replica, or those of the
   * containers
   */
  gives: 'service' | 'slots' | 'containers';
  slots: ZoneSlot[];
  /** each replica has volumes of its own, so no other replica may answer for it */
  isSharded: boolean;
}

/** A wanted replica. */
export interface ZoneSlot {
  slot: string;
  /** last byte of its address */
  number: number;
  /** its volumes are on a host that is lost */
  isAway?: true;
}

export interface ZoneHost {
  id: HostId;
  name: string;
  address: string;
  /** false for failed and removed hosts, which are left out of answers */
  alive: boolean;
  /** sorted by key, so that all hosts give the same answer */
  labels?: Record<string, string>;
  /** address on the overlay network at which its agent serves metrics to services */
  agentAddress?: string;
}

/**
 * A change for the DNS worker: whole services by id (null: gone), and the whole host list if it has changed.
 */
export interface ZoneDelta {
  serial: number;
  services: [id: string, service: ZoneService | null][];
  hosts?: readonly ZoneHost[];
  /** blocks of the overlay network once this host is on it; []: it is no longer on it */
  flat?: readonly IpBlock[];
  /** all names of removed services that no other resolver may be asked for (rule N8) */
  reserved?: readonly string[];
}
