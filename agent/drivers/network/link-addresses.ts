/**
 * Asks the kernel which container is behind each link of our bridges. Docker does not name the links, and the
 * bridge knows only containers that have sent something lately. The numbers are from linux/rtnetlink.h,
 * linux/if_link.h and linux/if_addr.h.
 */
import { BRIDGES } from '../../base/system/link-names.ts';
import { encodeAttribute, NETLINK_FLAG, type NetlinkRequest, queryNetlink } from './netlink.ts';
import { AF_INET } from './raw-socket.ts';

/** The address of each container, by the name of its link on the host. */
export type VethAddresses = ReadonlyMap<string, string>;

const [NETLINK_ROUTE, RTM_GETLINK, RTM_GETADDR] = [0, 18, 22];
const IFLA = { name: 3, otherEnd: 5, master: 10, otherNamespace: 37 };
const IFA = { local: 2, namespace: 10 };
/** where struct ifinfomsg and struct ifaddrmsg have the number of the device */
const INDEX_AT = 4;

const DUMP = { protocol: NETLINK_ROUTE, flags: NETLINK_FLAG.dump, isStrict: true } as const;
const LINKS: NetlinkRequest = { ...DUMP, type: RTM_GETLINK, head: new Uint8Array(16) };
const ADDRESSES: NetlinkRequest = {
  ...DUMP,
  type: RTM_GETADDR,
  head: Uint8Array.of(AF_INET, 0, 0, 0, 0, 0, 0, 0),
};

interface Link {
  name: string;
  index: number;
  master: number | undefined;
  otherEnd: number | undefined;
  otherNamespace: Buffer;
}

/** Reads the address behind each veth. Veths in `known` are not looked up again. Rejects with one line. */
export async function readVethAddresses(known: VethAddresses): Promise<VethAddresses> {
  const links = await listLinks();
  const bridges = links.filter(({ name }) => BRIDGES.some((bridge) => bridge === name));
  const found = new Map<string, string>();
  for (const link of links) {
    if (link.otherNamespace.length === 0 || !bridges.some(({ index }) => index === link.master)) continue;
    // The container may have ended since the list was made.
    const address = known.get(link.name) ?? (await addressBehind(link).catch(() => undefined));
    if (address) found.set(link.name, address);
  }
  return found;
}

async function listLinks(): Promise<Link[]> {
  const links: Link[] = [];
  await queryNetlink(LINKS, [Buffer.alloc(0)], (attributes, head) => {
    links.push({
      name: attributes.get(IFLA.name)?.subarray(0, -1).toString() ?? '',
      index: head.readUInt32LE(INDEX_AT),
      master: attributes.get(IFLA.master)?.readUInt32LE(),
      otherEnd: attributes.get(IFLA.otherEnd)?.readUInt32LE(),
      // This is a copy, since the next batch overwrites the attributes.
      otherNamespace: Buffer.from(attributes.get(IFLA.otherNamespace) ?? []),
    });
  });
  return links;
}

/** Returns the first address of the link's other end, which is the one that Docker gave it. */
async function addressBehind({ otherEnd, otherNamespace }: Link): Promise<string | undefined> {
  let address: string | undefined;
  await queryNetlink(ADDRESSES, [encodeAttribute(IFA.namespace, otherNamespace)], (attributes, head) => {
    if (head.readUInt32LE(INDEX_AT) === otherEnd) address ??= attributes.get(IFA.local)?.join('.');
  });
  return address;
}
