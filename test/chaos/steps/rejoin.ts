// An operator drains a host and removes it. It joins again afterwards.
import { siteFlags } from '../../hosts/mesh.ts';
import { HEAL_MS, until } from '../../hosts/run.ts';
import { ANY_HOME, type Step } from '../step.ts';

export default {
  by: 'operator',
  on: 'host',
  takes: ['stacks', 'hosts'],
  async play({ shoal, bed, host: { name, index }, pick }) {
    const on = pick(bed.hosts().filter((other) => other.index !== index));
    const claims = { ...ANY_HOME, [`label:${name}`]: null, [`availability:${name}`]: null };
    if ((await shoal(`host drain --with-data ${name}`, { on, claims })).code === 0)
      await shoal(`host rm --force ${name}`, { on });
  },
  async end({ shoal, bed, host, pick, history, home }) {
    const on = pick(bed.hosts().filter((other) => other.index !== host.index));
    const removal = history.commands.findLast(
      ({ line }) => line.startsWith('shoal host ') && line.endsWith(host.name),
    );
    if (!removal?.line.startsWith('shoal host rm ') || removal.code !== 0)
      return shoal(`host activate ${host.name}`, { on });
    const invite = /shoal1:\S+/.exec((await shoal('invite', { on })).output)?.[0];
    const join = ['join', invite, ...siteFlags(bed.name, host)].join(' ');
    // The host leaves by itself once it hears of its removal, and asks to try again until then.
    await until(
      `${host.name} joins again`,
      HEAL_MS,
      async () => (await shoal(join, { on: host })).code === 0,
    );
    if (home?.includes(host.index)) return undefined;
    return shoal(`host label ${host.name} shoal.public-address=${host.address}`, { on: host });
  },
} satisfies Step;
