/**
 * Dials a member whose id is not known yet, as that of an invite, and says in one line why that has failed.
 */
import type { Connection } from '@libp2p/interface';
import type { HostId } from '../../../protocol/base/identity.ts';
import { backoffMs } from '../../base/waiting.ts';
import { toMultiaddr } from './address.ts';
import { HandshakeRefused } from './handshake.ts';
import { MAX_HANDSHAKE_MS, MIN_HANDSHAKE_MS } from './limits.ts';
import { awaitPeerHostId, type LinkTable, waitForLink } from './links.ts';
import { probeTcp } from './probe.ts';

const DIAL_MS = 5_000;

type Connect = (address: ReturnType<typeof toMultiaddr>, signal: AbortSignal) => Promise<Connection>;

/**
 * Returns a function that dials an address. Its timeout for an address doubles after each dial that timed out
 * although the port was open.
 */
export function addressDialler(table: LinkTable, connect: Connect) {
  const late = new Map<string, number>();
  return async (address: string, port: number): Promise<HostId> => {
    const [where, since] = [`${address}:${port}`, performance.now()];
    const lateDials = late.get(where) ?? 0;
    const signal = AbortSignal.timeout(backoffMs(DIAL_MS, MAX_HANDSHAKE_MS, lateDials));
    late.delete(where);
    try {
      const host = await awaitPeerHostId(table, await connect(toMultiaddr(address, port), signal));
      await waitForLink(table, host, signal);
      return host;
    } catch (error) {
      // The other end may have given up first. A refusal is an answer, however late.
      const isLate = performance.now() - since >= MIN_HANDSHAKE_MS && !(error instanceof HandshakeRefused);
      if (!isLate) throw new Error(`${where}: ${faultOf(error)}`);
      // The kernel of a slow host still accepts a connection at once.
      if ((await probeTcp(address, port, 500)) !== 'open')
        throw new Error(`${where}: ${signal.aborted ? NO_ANSWER : faultOf(error)}`);
      late.set(where, lateDials + 1);
      throw new Error(
        `${where}: no answer in time, though the port is open: a host is very busy, or the program on that port is not an agent`,
      );
    }
  };
}

const NO_ANSWER = 'no answer: check that the agent runs there and that its port is open';

function faultOf(error: unknown): string {
  const why = error instanceof Error ? `${error.name} ${error.message}` : String(error);
  if (why.includes('ECONNREFUSED'))
    return 'nothing is listening on that port: check that the agent is running';
  if (why.includes('dial self'))
    return 'this is the address of this host itself (if it should be another host, start its agent with --advertise ADDRESS)';
  if (!why.includes('EncryptionFailed')) return error instanceof Error ? error.message : why;
  return /EOF|closed|reset/i.test(why)
    ? 'the handshake was interrupted: the agent there is starting or stopping, or it is another program'
    : 'the program that answers there is not an agent of this mesh';
}
