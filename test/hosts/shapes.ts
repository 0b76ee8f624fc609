// Gives hosts the networks of clouds and homes: NAT, public addresses, and a VPN beside them. One router in a
// network namespace of its own stands for the internet, and leads nowhere else. A shape lasts until its host
// loses power.
import type { Bed } from './bed.ts';
import { openNamespace } from './kernel/namespaces.ts';
import { initPidOf } from './power.ts';
import { must } from './run.ts';
import { load } from './state.ts';

/** A host of a bed or a bare network namespace. The index is unique, from 1 to 250. */
export interface Machine {
  index: number;
  pid: number;
}

export interface Internet {
  /**
   * Gives the machine a private address on `wan0`, and returns its public one. `isForwarded`: 1:1 NAT; else
   * nothing comes in.
   */
  putBehindNat(machine: Machine, isForwarded: boolean): Promise<string>;
  /** Gives the machine a public address on `wan0`, and returns it. */
  connect(machine: Machine): Promise<string>;
  /** Gives the machine a second network on `vpn0`, without a default route, and returns its address there. */
  addVpn(machine: Machine): Promise<string>;
  removeVpn(machine: Machine): Promise<void>;
  end(): void;
}

const ROUTER = `echo 1 >/proc/sys/net/ipv4/ip_forward
[ ! -e /proc/sys/net/bridge ] || echo 0 >/proc/sys/net/bridge/bridge-nf-call-iptables
ip link add vpn up type bridge
ip link add void up type bridge
ip route add 203.0.113.0/24 dev void
nft -f - <<END
table ip router {
  chain inward { type nat hook prerouting priority dstnat; }
  chain outward { type nat hook postrouting priority srcnat; }
  chain passing {
    type filter hook forward priority 0;
    ct state established,related accept
    ct status dnat accept
    ip daddr { 10.0.0.0/8, 203.0.113.0/24 } drop
  }
}
END`;
const VPN_MTU = 1_420;

export const shOn = ({ pid }: Machine, script: string): Promise<string> =>
  must(['nsenter', '--net', '--target', `${pid}`, 'sh', '-ec', script]);

/** Takes a host off its bed's own network, so that only a shape connects it. */
export async function unplug(bed: Bed, index: number): Promise<Machine> {
  const machine = { index, pid: initPidOf(load(bed.name), index) };
  await shOn(machine, 'ip link set eth0 down');
  return machine;
}

export async function openInternet(): Promise<Internet> {
  const router = await openNamespace('router');
  await router.sh(ROUTER);
  const wire = async (machine: Machine, subnet: string): Promise<string> => {
    const link = `wan${machine.index}`;
    await router.sh(`ip link add ${link} up type veth peer name wan0 netns ${machine.pid}
ip address add ${subnet}.1/24 dev ${link}`);
    await shOn(
      machine,
      `ip link set lo up; ip address add ${subnet}.2/24 dev wan0; ip link set wan0 up
ip route replace default via ${subnet}.1`,
    );
    return `${subnet}.2`;
  };
  return {
    putBehindNat: async (machine, isForwarded) => {
      const [inner, outer] = [await wire(machine, `10.1.${machine.index}`), `203.0.113.${machine.index}`];
      await router.sh(`nft add rule ip router outward ip saddr ${inner} snat to ${outer}`);
      if (isForwarded) await router.sh(`nft add rule ip router inward ip daddr ${outer} dnat to ${inner}`);
      return outer;
    },
    connect: (machine) => wire(machine, `198.18.${machine.index}`),
    addVpn: async (machine) => {
      const { index, pid } = machine;
      await router.sh(
        `ip link add vpn${index} type veth peer name vpn0 netns ${pid}; ip link set vpn${index} master vpn up`,
      );
      await shOn(machine, `ip address add 10.50.0.${index}/24 dev vpn0; ip link set vpn0 mtu ${VPN_MTU} up`);
      return `10.50.0.${index}`;
    },
    removeVpn: async (machine) => void (await shOn(machine, 'ip link delete vpn0')),
    end: () => router.end(),
  };
}
