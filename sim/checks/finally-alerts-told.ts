import { hostOfDuty } from '../../protocol/control/duties/host.ts';
import { DUTIES } from '../../protocol/control/duties/index.ts';
import { alertDeliveryStatus, deliveryDuty } from '../../protocol/control/duties/types/delivery.ts';
import { hostName, hostState, knownHosts } from '../../protocol/membership/verdict/view.ts';
import type { Host } from '../machine/host.ts';
import { alive, type Mesh, stateOf } from '../mesh/mesh.ts';
import { OLDER_DUTIES } from '../mesh/older.ts';
import type { Check } from './check.ts';

/** Hosts that do duties. A host whose engine stays hung is among them, since its agent works. */
const knowing = (mesh: Mesh): Host[] => [
  ...alive(mesh),
  ...mesh.hosts.filter((host) => host.agent && mesh.outside.get(host) === 'hung'),
];

/** True if a message waits for the end of a pause after a failed try. */
export const hasUnsent = (mesh: Mesh): boolean =>
  knowing(mesh)
    .map(stateOf)
    .some((state) =>
      deliveryDuty
        .subjects(state)
        .some(
          (one) =>
            hostOfDuty(state, deliveryDuty, one) === state.self &&
            alertDeliveryStatus(state, one.name)?.waiting,
        ),
    );

/**
 * Each duty is held by one host, no core has sent a message twice, and each target knows of each failed host.
 */
export const alertsTold: Check = {
  name: 'one host has each duty, and targets know of failed hosts',
  when: 'finally',
  source: 'rules U2, U5, U7',
  look: (mesh) => [...holders(mesh), ...repeated(mesh), ...untold(mesh)],
};

function holders(mesh: Mesh): string[] {
  const states = knowing(mesh).map(stateOf);
  const [first] = states;
  if (!first) return [];
  // The duties of this release wait until all hosts are upgraded (rules K6, X11).
  const due = knowing(mesh).some(({ isOlder }) => isOlder) ? OLDER_DUTIES : DUTIES;
  return due.flatMap((duty) =>
    duty.subjects(first).flatMap((subject) => {
      if (hostOfDuty(first, duty, subject) === undefined) return [];
      const { length } = states.filter(({ duties }) =>
        [...duties.held.values()].some((held) => held.duty === duty && held.subject.id === subject.id),
      );
      return length === 1 ? [] : `${length} hosts have the duty ${duty.type} ${subject.name}`;
    }),
  );
}

/** A target that was removed and added again is another object, and is told anew. */
const repeated = ({ world: { outside } }: Mesh): string[] =>
  outside.received.flatMap(({ state, target, message, host }, at) =>
    outside.received
      .slice(0, at)
      .some((one) => one.state === state && one.target === target && one.message.id === message.id)
      ? `${host.name} has sent message ${message.id} twice`
      : [],
  );

function untold(mesh: Mesh): string[] {
  const [state] = knowing(mesh).map(stateOf);
  if (!state) return [];
  const failed = knownHosts(state).filter((host) => hostState(state, host) === 'failed');
  return deliveryDuty.subjects(state).flatMap((subject) => {
    if (!subject.value || hostOfDuty(state, deliveryDuty, subject) === undefined) return [];
    const items = mesh.world.outside.received
      .filter(({ target }) => target.url === subject.value?.url)
      .flatMap(({ message: { id, items: all } }) =>
        all.map((item) => ({ ...item, incident: id.split('-')[0] })),
      );
    return failed.flatMap((host) => {
      const last = new Map(
        items.filter(({ key }) => key === `host:${host}`).map((one) => [one.incident, one.state]),
      );
      return [...last.values()].includes('firing')
        ? []
        : `${subject.name} does not know that ${hostName(state, host)} has failed`;
    });
  });
}
