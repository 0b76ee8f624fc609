/**
 * The power fails for so short a time that the machine is back before any host has judged it. Sometimes this
 * happens to all machines at once.
 */
import { type Action, pick } from '../run/event.ts';
import { chance, wait } from './draws.ts';

const OFF_MS = { least: 100, most: 2_000 };
const APART_MS = 400;

export const blink: Action = {
  draw: (mesh, random) => {
    const hosts = chance(random, 0.2) ? mesh.hosts : [pick(random, mesh.hosts)];
    return hosts.flatMap(({ name }) => {
      const args = { host: name };
      const afterMs = hosts.length > 1 ? wait(random, 0, APART_MS) : 0;
      const backMs = afterMs + wait(random, OFF_MS.least, OFF_MS.most);
      return [
        { afterMs, what: 'power', args },
        { afterMs: backMs, what: 'boot', args },
      ];
    });
  },
  act: () => 'is done by power and boot',
};
