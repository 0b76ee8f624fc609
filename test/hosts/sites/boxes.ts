// The machines between the sites. Like a host, each is a first process with its own namespaces, so it ends
// with its bed.
import { findInits, marker } from '../power.ts';
import { must } from '../run.ts';

/** Their indexes, above those of all hosts. */
const BOXES = { internet: 101, router: 102, decoy: 103 };
export type Box = keyof typeof BOXES;

const INIT = `ip link set lo up
echo 1 >/proc/sys/net/ipv4/ip_forward
[ ! -e /proc/sys/net/ipv6 ] || echo 1 >/proc/sys/net/ipv6/conf/default/disable_ipv6
sleep infinity 3>&- &
exec 3>&-
wait`;
// The output ends once the first process has closed it.
const START = 'setsid sh -c "$0" "$1" 3>&1 >/dev/null 2>&1 </dev/null &';

/** Starts a box without any link, and returns its PID. */
export async function startBox(bedName: string, box: Box): Promise<number> {
  await must(['unshare', '--net', '--pid', 'sh', '-c', START, INIT, marker(bedName, BOXES[box])]);
  return pidOf(bedName, box);
}

export function pidOf(bedName: string, box: Box): number {
  const found = findInits(bedName).find(({ index }) => index === BOXES[box]);
  if (!found) throw new Error(`bed ${bedName} has no ${box}`);
  return found.pid;
}

/** Runs a script in a box. What it leaves running ends with the box. */
export const shIn = (bedName: string, box: Box, script: string): Promise<string> =>
  must(['nsenter', '--net', '--pid', '--target', `${pidOf(bedName, box)}`, 'sh', '-ec', script]);
