/** Tries the paths between one host and the others, by `shoal doctor`. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { HostInfo, NetworkCheckInfo } from '../../../protocol/base/contract/api.ts';
import { oneLine } from '../../base/output/output.ts';
import { dataOf, runWithAgent } from './facts.ts';
import type { ConnectedHost } from './members.ts';
import { reasonOf } from './shell.ts';

/** The overlay network of a new host takes some seconds, and so do the other hosts' routes to it. */
const PATHS_MS = 30_000;
/** A single check may take all of `PATHS_MS` on a slow host, so there is a minimum number of checks too. */
const MIN_CHECKS = 6;

/**
 * Lists the faults of the host and of its paths to and from each live host. A path that was not tried is a
 * fault.
 */
function faultsOf(name: string, others: readonly HostInfo[], { hosts, pairs }: NetworkCheckInfo): string[] {
  const paths = others.flatMap((other) => [
    [name, other.name],
    [other.name, name],
  ]);
  return [
    ...(hosts.find(({ host }) => host === name)?.faults ?? []).map((fault) => `${name}: ${fault}`),
    ...paths.flatMap(([from, to]) => {
      const pair = pairs.find((one) => one.from === from && one.to === to);
      return pair?.fault === null ? [] : `${from} -> ${to}: ${pair?.fault ?? 'no answer, not checked'}`;
    }),
  ].map(oneLine);
}

/** Checks the network once. A text says why that was not possible. */
type Check = () => Promise<NetworkCheckInfo | string>;

export const doctorOn =
  (shell: ConnectedHost['shell']): Check =>
  async () => {
    const ran = await runWithAgent(shell, 'shoal doctor --network --json');
    return dataOf<NetworkCheckInfo>(ran.out) ?? reasonOf(ran);
  };

/** Tries until `isEnough` accepts the faults, or the time is up. */
export async function tryPaths(
  check: Check,
  name: string,
  others: readonly HostInfo[],
  isEnough = (faults: string[]): boolean => faults.length === 0,
): Promise<{ faults: string[]; advice: string[] }> {
  const end = performance.now() + PATHS_MS;
  for (let checks = 1; ; checks++) {
    const found = await check();
    const [faults, advice] =
      typeof found === 'string' ? [[found], []] : [faultsOf(name, others, found), found.advice];
    if (isEnough(faults) || (checks >= MIN_CHECKS && performance.now() > end))
      return { faults, advice: advice ?? [] };
    await sleep(2_000);
  }
}
