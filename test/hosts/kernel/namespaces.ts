// Hosts and containers as bare network namespaces, wired as the agent and Docker wire them. They start within
// a second, and end with their processes.
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { addressInBlock, type IpBlock } from '../../../protocol/base/addresses/range.ts';
import { run } from '../run.ts';

export interface Request {
  protocol?: 'tcp' | 'udp';
  address: string;
  port?: number;
  /** the client's own port */
  from?: number;
  /** name under which the connection is used again */
  keep?: string;
  waitMs?: number;
  /** repeat the request for so long, on the kept connection */
  forMs?: number;
  /** only send this word to the address, which stands for a group */
  say?: string;
  /** only list the others that have said this word */
  heard?: string;
}

export interface Namespace {
  pid: number;
  sh(script: string, input?: string): Promise<string>;
  ask(request: Request): Promise<string>;
  end(): void;
}

/** Starts `container.mjs` in a new network namespace. */
export async function openNamespace(address: string): Promise<Namespace> {
  const program = [process.execPath, `${import.meta.dirname}/container.mjs`, address];
  const child: ChildProcessWithoutNullStreams = spawn('unshare', ['--net', ...program]);
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  await lines.next();
  const pid = child.pid ?? 0;
  return {
    pid,
    async sh(script, input) {
      const { code, stdout, stderr } = await run(['nsenter', '-n', '-t', `${pid}`, 'sh', '-ec', script], {
        input,
      });
      if (code !== 0) throw new Error(stderr);
      return stdout;
    },
    async ask(request) {
      child.stdin.write(`${JSON.stringify({ protocol: 'tcp', port: 80, waitMs: 20_000, ...request })}\n`);
      return String((await lines.next()).value);
    },
    end: () => void child.kill('SIGKILL'),
  };
}

export interface Place {
  block: IpBlock;
  address: string;
  mac: string;
}

export const BRIDGE_MAC = '02:42:00:00:00:01';

/**
 * Gives a host its bridge, and its tunnel to the other host. The link `eth0` must exist, and both hosts
 * must be wired at once. It waits until the kernel reports that link as running, which can take a second,
 * because Node doesn't list its address before.
 */
export const wireHost = (host: Namespace, own: Place, other: Place): Promise<string> =>
  host.sh(`echo 1 >/proc/sys/net/ipv4/ip_forward; ip -batch - <<END
link set lo up
address add ${own.address}/24 dev eth0
link set eth0 up
route add default via ${other.address}
link add shoal0 address ${BRIDGE_MAC} mtu 1450 up type bridge
address add ${addressInBlock(own.block, 1)}/24 dev shoal0
link add shoalvx address ${own.mac} mtu 1450 up type vxlan id 7948 dstport 7948 nolearning
address add ${addressInBlock(own.block, 0)}/32 dev shoalvx
neigh add ${addressInBlock(other.block, 0)} lladdr ${other.mac} dev shoalvx nud permanent
route add ${addressInBlock(other.block, 0)}/24 via ${addressInBlock(other.block, 0)} dev shoalvx onlink
END
bridge fdb append ${other.mac} dst ${other.address} dev shoalvx self permanent
until ip link show eth0 | grep -q 'state UP'; do sleep 0.05; done`);

/** The link of a container at its host. */
export const linkOf = (address: string): string => `veth${address.split('.')[3]}`;

export async function addContainer(host: Namespace, address: string): Promise<Namespace> {
  const container = await openNamespace(address);
  const link = linkOf(address);
  await host.sh(`ip link add ${link} mtu 1450 type veth peer name eth0 mtu 1450 netns ${container.pid}
ip link set ${link} master shoal0 up; bridge link set dev ${link} hairpin on`);
  await container.sh(`ip link set lo up; ip address add ${address}/24 dev eth0; ip link set eth0 up
ip route add default via ${address.replace(/\d+$/, '1')}`);
  return container;
}
