import type { State } from '../../protocol/base/state.ts';
import { isRowRevoked } from '../../protocol/membership/verdict/revoked.ts';
import type { Service } from '../../protocol/model/services/read.ts';
import type { Row } from '../../protocol/rows/records/row.ts';
import { entriesOf } from '../../protocol/rows/records/table.ts';
import { type Check, remembering } from './check.ts';
import { begun, isCountedAnew } from './truth.ts';

/** A service as it was last read. The core makes a new object when the service's rows change. */
interface Seen {
  service: Service;
  version: number;
  rows: Row[];
}

const recall = remembering(() => new WeakMap<State, Map<string, Seen>>());

/**
 * On one host, the version of a service never falls, and it changes with the content. Left out are services
 * whose writes are counted twice, because a store has lost them, and those whose rows a revocation has just
 * voided (rule T8).
 */
export const versionRises: Check = {
  name: 'service versions only rise',
  when: 'anytime',
  source: 'rule R4',
  look: (mesh, memory) =>
    begun(mesh).flatMap(({ host, state }) => {
      const seen = recall(memory).get(state) ?? new Map<string, Seen>();
      recall(memory).set(state, seen);
      return [...state.services.values()].flatMap((service) => {
        const { id, name, version } = service;
        const was = seen.get(id);
        if (was?.service === service && was.version === version) return [];
        seen.set(id, { service, version, rows: entriesOf(state.table, 'service', id).map(({ row }) => row) });
        if (!was || version > was.version || isCountedAnew(mesh, state, id)) return [];
        if (version < was.version && was.rows.some((row) => isRowRevoked(state, row))) return [];
        if (version < was.version)
          return [`${host.name}: ${name} went from version ${was.version} to ${version}`];
        return textOf(service) === textOf(was.service)
          ? []
          : [`${host.name}: ${name} changed, its version ${version} did not`];
      });
    }),
};

const textOf = ({ generation, spec }: Service): string => `${generation} ${JSON.stringify(spec.Mode)}`;
