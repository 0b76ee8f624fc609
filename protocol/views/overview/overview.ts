/** Keeps the lists of `GET /state` up to date, and computes again only what may have changed. */

import { isServiceSettled } from '../../auction/placement/idle.ts';
import type { HostInfo, TaskInfo, TaskState } from '../../base/contract/api.ts';
import type { MeshState, WithListKey } from '../../base/contract/state.ts';
import type { State } from '../../base/state.ts';
import { sameValue } from '../../base/wire/same.ts';
import { membershipView } from '../../membership/verdict/view.ts';
import type { Service } from '../../model/services/read.ts';
import { listAddressHealth } from '../problems/address-health.ts';
import { listProblems } from '../problems/index.ts';
import { listDomains } from '../queries/domains.ts';
import { listStoredFiles } from '../queries/files.ts';
import { listHosts } from '../queries/hosts.ts';
import { type ServiceReport, serviceReport } from '../queries/services.ts';
import { listVolumes } from '../queries/volumes.ts';
import { reuseUnchanged } from './change.ts';
import { hasSimilarLoad, isSameExceptMetrics } from './hosts.ts';

/** Values that are compared by identity. While they stay the same, so does what was computed from them. */
type Marks = readonly unknown[];

interface Described {
  report: ServiceReport;
  info: MeshState['services'][number];
  tasks: MeshState['tasks'];
  /** null: the service may change by time alone */
  marks: Marks | null;
}

interface Overview {
  readonly mesh: MeshState;
  readonly marks: Marks;
  readonly services: ReadonlyMap<string, Described>;
}

export const EMPTY_OVERVIEW: Overview = {
  mesh: {
    hosts: [],
    services: [],
    tasks: [],
    volumes: [],
    domains: [],
    files: [],
    troubles: [],
    addresses: [],
  },
  marks: [],
  services: new Map(),
};

/** Comparisons of hosts. `facts` ignores measured values, and `loads` their small changes. */
const GRAINS = {
  facts: isSameExceptMetrics,
  loads: (a: HostInfo, b: HostInfo) => isSameExceptMetrics(a, b) && hasSimilarLoad(a, b),
  exact: sameValue,
};
export type HostCompareMode = keyof typeof GRAINS;

const isSame = (a: Marks, b: Marks): boolean => a.length === b.length && a.every((one, at) => one === b[at]);

const marksOf = (state: State): Marks => [
  state,
  state.table.changes,
  membershipView(state),
  state.openSlots.size,
  state.local.engineDown,
  state.commands.readOnly,
];

/** A cheap test for changes. Changes of load, and those by time alone, are found only by `nextOverview`. */
export const isOverviewStale = (state: State, { marks }: Overview): boolean => !isSame(marks, marksOf(state));

export function nextOverview(state: State, last: Overview, grain: HostCompareMode): Overview {
  const services = new Map(
    [...state.services].map(([id, service]) => [id, describe(state, service, last.services.get(id))]),
  );
  const all = [...services.values()];
  const [old, isNew] = [last.mesh, isOverviewStale(state, last)];
  const files = (): MeshState['files'] =>
    keyed(
      [...listStoredFiles(state, 'config'), ...listStoredFiles(state, 'secret')],
      ({ kind, name }) => `${kind}/${name}`,
    );
  const mesh: MeshState = {
    hosts: reuseUnchanged(old.hosts, keyed(listHosts(state), nameAndId), GRAINS[grain]),
    services: reuseUnchanged(
      old.services,
      all.map(({ info }) => info),
    ),
    tasks: reuseUnchanged(
      old.tasks,
      all.flatMap(({ tasks }) => tasks),
    ),
    volumes: isNew ? reuseUnchanged(old.volumes, keyed(listVolumes(state), nameOf)) : old.volumes,
    domains: reuseUnchanged(old.domains, keyed(listDomains(state), nameOf)),
    files: isNew ? reuseUnchanged(old.files, files()) : old.files,
    troubles: reuseUnchanged(
      old.troubles,
      listProblems(
        state,
        all.map(({ report }) => report),
      ),
    ),
    addresses: reuseUnchanged(old.addresses ?? [], keyed(listAddressHealth(state), nameOf)),
  };
  return { mesh, marks: marksOf(state), services };
}

const SETTLED = new Set<TaskState>(['running', 'finished']);

function describe(state: State, service: Service, last: Described | undefined): Described {
  const { table, atRest } = state;
  // The next run of a scheduled job becomes due by time alone.
  const marks =
    isServiceSettled(state, service) && !service.schedule
      ? [atRest.get(service.id), table.servicesChangedAt, table.hostChanges, table.leaseChanges]
      : null;
  if (marks && last?.marks && isSame(marks, last.marks)) return last;
  const report = serviceReport(state, service);
  const { info, tasks } = report;
  const isSettled =
    info.update === null && info.message === null && tasks.every((task) => SETTLED.has(task.state));
  const entry = { key: nameAndId(info), ...info };
  return {
    report,
    info: last && sameValue(last.info, entry) ? last.info : entry,
    tasks: reuseUnchanged(last?.tasks ?? [], keyed(tasks, placeOf)),
    marks: isSettled ? marks : null,
  };
}

const nameOf = ({ name }: { name: string }): string => name;
const nameAndId = ({ name, id }: { name: string; id: string }): string => `${name}/${id}`;
const placeOf = ({ name, hostId, version }: TaskInfo): string => `${name}/${hostId ?? ''}/${version ?? ''}`;

/** Gives each entry its key. Entries that would share one are numbered. */
function keyed<T>(entries: readonly T[], keyOf: (entry: T) => string): WithListKey<T>[] {
  const taken = new Set<string>();
  return entries.map((entry) => {
    let key = keyOf(entry);
    for (let number = 2; taken.has(key); number++) key = `${keyOf(entry)}#${number}`;
    taken.add(key);
    return { key, ...entry };
  });
}
