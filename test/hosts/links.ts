// Faults that let heartbeats pass, and break the connections between agents.
import { type Bed, type Host, ok } from './bed.ts';
import { isRented, nextHopOf } from './sites/layout.ts';
import { load } from './state.ts';

/** The packets that each fault drops, as matches of nft. */
const DROPPED = {
  connections: ['tcp dport 7946', 'tcp sport 7946'],
  'large packets': ['tcp dport 7946 meta length > 1300', 'tcp sport 7946 meta length > 1300'],
  'large overlay packets': ['udp dport 7948 meta length > 1300'],
};

async function sh(bed: Bed, { index }: Host, lines: string[]): Promise<void> {
  ok(await bed.exec(index, ['sh', '-ec', lines.join('\n')]));
}

/** Packets are dropped on arrival, since a sender would get an error. */
function dropping(matches: string[]): string {
  const rules = matches.map((match) => `iifname eth0 ${match} drop;`).join(' ');
  return `nft 'table ip links { chain arriving { type filter hook prerouting priority -400; ${rules} }; }'`;
}

/** The table may be gone, after a flush of all rules. */
const PASSING = "nft 'add table ip links; delete table ip links'";

export const block = (bed: Bed, host: Host, what: keyof typeof DROPPED): Promise<void> =>
  sh(bed, host, [dropping(DROPPED[what])]);

export const unblock = (bed: Bed, host: Host): Promise<void> => sh(bed, host, [PASSING]);

export const secondAddress = ({ address, index }: Host): string => address.replace(/\d+$/, `${100 + index}`);

const othersOf = (bed: Bed, host: Host): Host[] => bed.hosts().filter(({ index }) => index !== host.index);

function routeTo(bed: Bed, from: Host, to: Host): string {
  const state = load(bed.name);
  const isNear = isRented(state, from.index) === isRented(state, to.index);
  return isNear ? `${to.address} dev eth0` : `${to.address} via ${nextHopOf(state, from.index)}`;
}

/** Moves a running host to its second address. The first one goes on serving clients, but no agents. */
export function moveAway(bed: Bed, host: Host): Promise<void> {
  const address = secondAddress(host);
  const ofAgents = [...DROPPED.connections, 'udp dport { 7946, 7948, 7949 }'];
  return sh(bed, host, [
    `ip address add ${address}/24 dev eth0`,
    ...othersOf(bed, host).map((other) => `ip route add ${routeTo(bed, host, other)} src ${address}`),
    dropping(ofAgents.map((match) => `ip daddr ${host.address} ${match}`)),
  ]);
}

/** Takes the second address away from under its connections. */
export const moveBack = (bed: Bed, host: Host): Promise<void> =>
  sh(bed, host, [
    PASSING,
    ...othersOf(bed, host).map((other) => `ip route delete ${other.address}`),
    `ip address delete ${secondAddress(host)}/24 dev eth0`,
  ]);
