// Tests what containers and hosts reach, by asking from inside of them.
import { probeTcp, type TcpProbeResult } from '../../agent/drivers/mesh/probe.ts';
import { type Bed, ok } from './bed.ts';
import type { Container } from './containers.ts';
import { must } from './run.ts';

/** A container with the address at which others reach it. */
export interface Placed {
  container: Container;
  address: string;
}

/** Finds the address of a container on its own network. */
export async function placed(bed: Bed, container: Container): Promise<Placed> {
  const format = '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}';
  const { stdout } = await bed.docker(container.host, 'inspect', '--format', format, container.id);
  return { container, address: stdout.trim() };
}

/**
 * Asks the HTTP server at an address from a container, and returns the client address that it sees. Null: no
 * answer within two seconds.
 */
export async function fetchFrom(bed: Bed, { container }: Placed, address: string): Promise<string | null> {
  const { host, id } = container;
  return clientIn((await bed.docker(host, 'exec', id, 'sh', '-c', request(address))).stdout);
}

/** Asks in the same way from the host itself. */
export const fetchFromHost = async (bed: Bed, host: number, address: string): Promise<string | null> =>
  clientIn((await bed.exec(host, ['busybox', 'sh', '-c', request(address)])).stdout);

/** Makes a request with nc, since wget of a static busybox tries to look up names even for addresses. */
const request = (address: string): string =>
  `printf 'GET /cgi-bin/client HTTP/1.0\\r\\n\\r\\n' | busybox nc -w 2 ${address} 80`;

/** Reads the client's address from the answer. The server shows IPv4 addresses in their IPv6 form. */
const clientIn = (answer: string): string | null =>
  /\r?\n\r?\n(?:\[::ffff:)?([\d.]+)/.exec(answer)?.[1] ?? null;

/** Tries a connection from the machine, which is outside of the mesh, with a route through one host. */
export async function fromOutside(bed: Bed, by: number, address: string): Promise<TcpProbeResult> {
  const route = [`${address}/32`, 'via', bed.host(by).address];
  await must(['ip', 'route', 'add', ...route]);
  try {
    return await probeTcp(address, 80, 1_000);
  } finally {
    await must(['ip', 'route', 'delete', ...route]);
  }
}

/**
 * Returns the addresses that a container finds for a name, sorted. Throws unless musl and glibc find the
 * same.
 */
export async function namesFrom(
  bed: Bed,
  { host, id }: Pick<Container, 'host' | 'id'>,
  name: string,
): Promise<string[]> {
  const both = 'lookup "$0"; echo --; getent ahosts "$0" | sed "s/ .*//"';
  const { stdout } = await bed.docker(host, 'exec', id, 'sh', '-c', both, name);
  const [musl, glibc] = stdout
    .split('--\n')
    .map((text) => [...new Set(text.split('\n').filter(Boolean))].toSorted());
  if (musl?.join() !== glibc?.join())
    throw new Error(`${name} is [${musl}] for programs with musl, [${glibc}] for those with glibc`);
  return musl ?? [];
}

/** Lists everything of the overlay network in a host's kernel and engine. */
export async function traces(bed: Bed, host: number): Promise<string[]> {
  const look = `
    ip -brief link | grep shoal
    ip route show proto 250
    nft list tables | grep shoal
    ip rule show | grep -E '0x5a00|nop'
    ip -brief address show dev lo | grep 169.254.20.10
    for table in filter raw; do
      iptables -t $table -S | grep -w shoal
      [ -z "$(cat /proc/net/ip_tables_names 2>/dev/null)" ] || iptables-legacy -t $table -S | grep -w shoal
    done
    docker network ls --quiet --filter label=shoal.network`;
  return ok(await bed.exec(host, ['sh', '-c', `{ ${look}\n} 2>&1; true`]))
    .split('\n')
    .filter(Boolean);
}
