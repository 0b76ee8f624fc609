/** Decides for each address whether the names of a zone get it, keep it or lose it (rules E13, E14). */
import type { HostId } from '../../../base/identity.ts';
import type { State } from '../../../base/state.ts';
import type { Millis } from '../../../base/time.ts';
import { DNS_REMOVE_AFTER_MS, type DnsFitness, dnsFitnessByAddress, publicAddressesOf } from './hosts.ts';
import type { PublicAddressMemory } from './zone.ts';

const HOUR_MS = 3_600_000;
/**
 * How long a host that has failed twice within an hour stays out of DNS. Also the first pause after the other
 * side of a partition has undone a removal.
 */
const PAUSE_MS = 600_000;

/** The host `by` has reached `address`, which answered with this mesh's id. */
export interface ReachedPublicIp {
  by: HostId;
  address: string;
}

export interface PublicIpVerdict {
  memory: PublicAddressMemory;
  is: 'add' | 'keep' | 'remove';
  /** absent: no host has the address */
  fitness: DnsFitness | undefined;
  /** the verdict may change within seconds */
  isOpen: boolean;
}

export interface PublicIpEvidence {
  remembered: readonly PublicAddressMemory[];
  reached: readonly ReachedPublicIp[];
  /** the addresses that the mesh's names have now */
  inDns: ReadonlySet<string>;
  /** since when each address has not answered; is changed in place */
  silentSince: Map<string, Millis>;
}

/**
 * Lists the addresses that answer; null if no host reaches any. A host reaches its own address past any
 * firewall, so that counts only if no other host can judge it.
 */
function answering(state: State, reached: readonly ReachedPublicIp[], isSix: boolean): string[] | null {
  const all = reached.filter(({ address }) => address.includes(':') === isSix);
  const byOthers = all.filter(({ by, address }) => !publicAddressesOf(state, by).includes(address));
  const isAlone = all.every(({ by }) => by === all[0]?.by);
  if (all.length === 0) return null;
  return (byOthers.length > 0 && !isAlone ? byOthers : all).map(({ address }) => address);
}

function judge(
  state: State,
  evidence: PublicIpEvidence,
  address: string,
  fitness: DnsFitness | undefined,
): PublicIpVerdict {
  const { remembered, reached, inDns, silentSince } = evidence;
  const heard = answering(state, reached, address.includes(':'));
  const answers = heard?.includes(address) ?? false;
  if (answers) silentSince.delete(address);
  else if (!silentSince.has(address)) silentSince.set(address, state.now);
  const isSilent = state.now - (silentSince.get(address) ?? state.now) >= DNS_REMOVE_AFTER_MS;
  const before = remembered.find((one) => one.address === address);
  const isBelieved = heard === null && (isSilent || before?.isBelieved === true);
  const memory = { address, outSince: 0, lostAt: 0, addAt: 0, removal: null, ...before, answers, isBelieved };
  const verdict = (is: PublicIpVerdict['is'], isOpen = false): PublicIpVerdict => ({
    memory,
    is,
    fitness,
    isOpen,
  });
  if (fitness === undefined || fitness === 'drained' || fitness === 'renewing') return verdict('remove');
  if (!answers && fitness === 'lost') return verdict('remove');
  if (!answers && !isSilent && !isBelieved) return verdict('keep', true);
  if (!answers && (fitness === 'broken' || !isBelieved)) return verdict('remove');
  const isDue = fitness === 'steady' && memory.addAt <= state.wall;
  const isServing = inDns.has(address) && fitness !== 'lost' && fitness !== 'doubted';
  return verdict(isDue || isServing ? 'add' : 'keep');
}

/**
 * The other side of a partition has written the address again, so its host lives and reaches the internet.
 */
const isContested = (state: State, { memory: { removal } }: PublicIpVerdict): boolean =>
  removal !== null && Math.abs(state.wall - removal.at) < removal.pauseMs;

export function judgePublicAddresses(state: State, evidence: PublicIpEvidence): PublicIpVerdict[] {
  const { remembered, inDns } = evidence;
  const fitness = dnsFitnessByAddress(state);
  const former = remembered.map(({ address }) => address).filter((address) => inDns.has(address));
  const all = [...new Set([...fitness.keys(), ...former])].map((address) =>
    judge(state, evidence, address, fitness.get(address)),
  );
  // Without any address to add, a host that serves need not wait.
  if (!all.some(({ is }) => is === 'add'))
    for (const one of all)
      if (one.is === 'keep' && !one.isOpen && ['steady', 'fresh'].includes(one.fitness ?? '')) one.is = 'add';
  for (const one of all) {
    if (one.is !== 'remove' && !one.isOpen) one.memory.removal = null;
    else if (inDns.has(one.memory.address) && isContested(state, one)) one.is = 'keep';
  }
  return all;
}

/** Notes that this host has removed an address from all names. */
export function withRemovalRecorded(state: State, memory: PublicAddressMemory): PublicAddressMemory {
  const { removal, lostAt, answers } = memory;
  const at = Math.floor(state.wall);
  const pauseMs = removal ? Math.min(HOUR_MS, 2 * removal.pauseMs) : PAUSE_MS;
  const fitness = dnsFitnessByAddress(state).get(memory.address);
  const isLoss = !removal && !answers && fitness !== 'drained' && fitness !== 'renewing';
  const loss = isLoss && { lostAt: at, addAt: at - lostAt < HOUR_MS ? at + PAUSE_MS : 0 };
  return { ...memory, ...loss, removal: { at, pauseMs } };
}
