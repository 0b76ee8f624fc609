import type { Writes } from '../engine/writes.ts';
import type { Host } from '../machine/host.ts';
import { type Check, remembering } from './check.ts';

/** The highest count of each writer that any disk has had. */
const recall = remembering(() => new Map<string, number>());

const copiesOn = ({ engine }: Host): Writes[] => [
  ...engine.writes.values(),
  ...[...engine.standbys.values()].map(({ writes }) => writes),
];

/**
 * Each write stays on some disk, since no operator deletes volumes here. A copy is overwritten only by data
 * that has all its writes, and deleted only if the volume's home has them: the disk of a lost host does not
 * count.
 */
export const noWriteLost: Check = {
  name: 'no written data is overwritten or lost',
  when: 'anytime',
  source: 'rules F5, F6',
  look: (mesh, memory) => {
    const machines = [...mesh.hosts, ...mesh.twins.values(), ...mesh.retired.keys()];
    const present = new Map<string, number>();
    for (const writes of machines.flatMap(copiesOn))
      for (const [writer, count] of writes) present.set(writer, Math.max(count, present.get(writer) ?? 0));
    // A second machine with a host's key takes its disk along when it ends.
    const gone =
      mesh.doubled.size > 0
        ? []
        : [...recall(memory)].filter(([writer, count]) => (present.get(writer) ?? 0) < count);
    for (const [writer, count] of present) recall(memory).set(writer, count);
    return [
      ...gone.map(([writer]) => `no disk has the last writes of ${writer}`),
      ...mesh.hosts.flatMap(({ name, engine }) => engine.losses.map((loss) => `${name} ${loss}`)),
    ];
  },
};
