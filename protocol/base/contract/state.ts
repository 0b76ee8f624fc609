/** The stream of the state: a snapshot of the mesh, then changes. */

import type { AnswerFreshness } from './api.ts';
import type { DomainInfo } from './domains.ts';
import type { StoredFile } from './files.ts';
import type { HostInfo } from './hosts.ts';
import type { Problem } from './problems.ts';
import type { ServiceInfo, TaskInfo } from './services.ts';
import type { DomainOrPortHealth } from './status.ts';
import type { VolumeInfo } from './volume-info.ts';

export interface StateStreamRoutes {
  /** Streams the state of the mesh: first a snapshot, then changes. A line comes at least every 2 s. */
  'GET /state': { out: StateStreamLine };
}

/**
 * The first line has `snapshot`. A line with neither `snapshot` nor `change` only shows that the agent is
 * there.
 */
export interface StateStreamLine {
  snapshot?: MeshState;
  change?: StateChange;
  freshness: AnswerFreshness;
}

/** The key is unique in its list and means nothing else. Each list is sorted by key. */
export type WithListKey<T> = T & { key: string };

export interface MeshState {
  /**
   * `load` and the other measured values are renewed every 2 s at most; `freshness` says when a host was last
   * heard
   */
  hosts: WithListKey<HostInfo>[];
  services: WithListKey<ServiceInfo>[];
  /** as `GET /tasks` lists them; two tasks have one `name` while one replaces the other */
  tasks: WithListKey<TaskInfo>[];
  /** without sizes */
  volumes: WithListKey<VolumeInfo>[];
  domains: WithListKey<KnownDomain>[];
  /** configs and secrets, without their content */
  files: WithListKey<StoredFile>[];
  troubles: Problem[];
  /** the domains and published ports */
  addresses?: WithListKey<DomainOrPortHealth>[] | undefined;
}

/** A domain as the rows describe it. `GET /domains` adds what only proxies and public DNS can tell. */
export interface KnownDomain extends Omit<DomainInfo, 'state' | 'health' | 'hosts' | 'addresses'> {
  /** the domain has no valid certificate, and none is to be expected soon */
  isStuck: boolean;
}

/** Names only the lists that have changed. */
export type StateChange = { [List in keyof MeshState]?: ListChange<NonNullable<MeshState[List]>[number]> };

export interface ListChange<T> {
  /** whole entries, which are new or replace those with the same key */
  put: T[];
  /** keys of removed entries */
  gone: string[];
}
