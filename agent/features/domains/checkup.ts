/**
 * Tests the published ports and domains of services from this host, for `shoal doctor`. Each port that may
 * serve HTTP gets one request.
 */

import { once } from 'node:events';
import { connect } from 'node:tls';
import { sampleDomainName } from '../../../protocol/base/formats/route.ts';
import { mayServeHttp } from '../../../protocol/base/formats/web-port.ts';
import type { IngressTests } from '../../../protocol/views/queries/entry.ts';
import { unproxiedRequest } from '../../../protocol/views/queries/front-pages.ts';
import { probeTcp } from '../../drivers/mesh/probe.ts';
import { probeHttp } from './probe.ts';

const TRY_MS = 3_000;
const QUICK_MS = 1_000;

type Backend = IngressTests['backends'][number];
type Target = IngressTests['hosts'][number];

/** Returns one line for each fault. */
export async function checkIngress({
  hosts,
  ports,
  names,
  backends,
  cutOff = [],
}: IngressTests): Promise<string[]> {
  const tries = [
    cutOff,
    ...hosts
      .filter(({ hasPorts }) => hasPorts)
      .flatMap((host) =>
        ports
          .filter(({ port }) => !host.closed?.includes(port))
          .map(({ port, target }) => tryPort(host, port, `its task does not listen on 0.0.0.0:${target}`)),
      ),
    ...hosts.filter(({ hasProxy }) => hasProxy && names.length > 0).map((host) => tryProxy(host, names)),
    ...backends.map(tryBackend),
    ...ports.flatMap(({ port, target }) =>
      hosts[0]?.hasPorts && mayServeHttp(target) ? tryHttp(hosts[0], port) : [],
    ),
  ];
  return [...new Set((await Promise.all(tries)).flat())];
}

/**
 * Only the status of a server's own failure is a fault, since the port may have another protocol, or nothing
 * at `/`.
 */
async function tryHttp({ address }: Target, port: number): Promise<string[]> {
  const endpoint = `${address}:${port}`;
  const { status } = await probeHttp(endpoint, unproxiedRequest(endpoint), QUICK_MS);
  return [500, 502, 503, 504].includes(status) ? [`port ${port} answers GET / with status ${status}`] : [];
}

/** `likely`: the usual cause of a refusal. */
async function tryPort({ name, address }: Target, port: number, likely: string): Promise<string[]> {
  const outcome = await probeTcp(address, port, TRY_MS);
  if (outcome === 'open') return [];
  return outcome === 'refused'
    ? [`port ${port} of ${name} refuses connections: ${likely}, or a firewall rejects them`]
    : [`port ${port} of ${name} does not answer: allow TCP ${port} in its firewall`];
}

async function tryProxy(host: Target, names: IngressTests['names']): Promise<string[]> {
  const secure = names.filter(({ serial }) => serial !== null);
  const ports = secure.length > 0 ? [80, 443] : [80];
  const blocked = (
    await Promise.all(ports.map((port) => tryPort(host, port, 'its proxy is not running')))
  ).flat();
  if (blocked.length > 0) return blocked;
  const faults = await Promise.all(secure.map((one) => tryCertificate(host, one)));
  return faults.flat();
}

/** Compares serial numbers with the mesh's certificate, so this host need not trust the CA. */
async function tryCertificate(
  host: Target,
  { name, serial }: IngressTests['names'][number],
): Promise<string[]> {
  const wrong = `port 443 of ${host.name} does not serve the certificate that the mesh has for ${name}`;
  const slow = `port 443 of ${host.name} did not finish a TLS handshake within ${TRY_MS / 1000} s: check the host's load and the network's MTU`;
  const signal = AbortSignal.timeout(TRY_MS);
  const servername = sampleDomainName(name);
  const socket = connect({ host: host.address, port: 443, servername, rejectUnauthorized: false });
  try {
    await once(socket, 'secureConnect', { signal });
    return socket.getPeerX509Certificate()?.serialNumber === serial ? [] : [wrong];
  } catch {
    return [signal.aborted ? slow : wrong];
  } finally {
    socket.on('error', () => undefined).destroy();
  }
}

/** A refused connection shows that the task is reachable. The report on its domain names the closed port. */
async function tryBackend({ service, endpoint }: Backend): Promise<string[]> {
  const [address = '', port] = endpoint.split(':');
  const outcome = await probeTcp(address, Number(port), TRY_MS);
  if (outcome === 'open' || outcome === 'refused') return [];
  return [`the task of ${service} at ${endpoint} does not answer: check the firewall of its host`];
}
