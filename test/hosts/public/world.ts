// A mesh of real hosts with all that domains need around it: DNS, a certificate authority, and images.
import { afterAll, beforeAll, beforeEach } from 'vitest';
import type { DomainInfo } from '../../../protocol/base/contract/domains.ts';
import { type Bed, type Host, until } from '../bed.ts';
import { tell } from '../mesh.ts';
import { restore, type Stacks } from '../restore.ts';
import { api, HEAL_MS, live, mesh } from '../scenario.ts';
import { available, setUp } from '../setup.ts';
import { type Authority, PUBLIC_TOOLS, startAuthority } from './authority.ts';
import { testedCaddy } from './caddy.ts';
import { type PublicDns, startPublicDns } from './dns.ts';
import { CADDY_IMAGE, preparePublicImages } from './images.ts';

const installed = available().ok ? await setUp(console.warn, PUBLIC_TOOLS) : available();
export const ready = installed.ok ? await testedCaddy.fetch() : installed;
if (installed.ok && !ready.ok) console.warn(`left out: domains, because ${ready.why}`);

export interface World {
  bed: Bed;
  dns: PublicDns;
  authority: Authority;
}

/**
 * Raises the world before a suite. Each test begins with these stacks, without names of `shoal expose`, and
 * `names` lead to h1.
 */
export function useWorld(name: string, stacks: Stacks, names: readonly string[]): World {
  const world = {} as World;
  const configure = () =>
    tell(world.bed.host(1), 'domains', 'set', '--image', CADDY_IMAGE, ...world.authority.flags);
  beforeAll(async () => {
    world.bed = await mesh(name, 3);
    world.dns = await startPublicDns(world.bed);
    world.authority = await startAuthority(world.bed);
    await preparePublicImages(world.bed);
    await configure();
  });
  beforeEach(async () => {
    const { bed, dns, authority } = world;
    for (const one of names) dns.records.set(one, bed.host(1).address);
    await restore(bed, stacks);
    await dns.attach();
    for (const domain of await domainsAt(bed.host(1)))
      if (!names.includes(domain.name)) await tell(bed.host(1), 'unexpose', domain.name);
    await configure();
    Object.assign(authority, { done: [], disturb: () => false });
  });
  afterAll(async () => {
    world.authority?.close();
    world.dns?.close();
    await world.bed?.down();
  });
  return world;
}

const domainsAt = async (host: Host): Promise<DomainInfo[]> =>
  (await api(host).call('GET /domains', { deadlineMs: HEAL_MS })).data;

/** Waits until a host says of a name what `isRight` wants. The error shows what it said last. */
export async function untilDomain(
  host: Host,
  name: string,
  isRight: (domain: DomainInfo) => boolean,
): Promise<DomainInfo> {
  let last: DomainInfo | undefined;
  return until(name, HEAL_MS, async () => {
    last = (await domainsAt(host)).find((domain) => domain.name === name);
    return last && isRight(last) ? last : undefined;
  }).catch((cause) => {
    throw new Error(`${host.name} says of ${name}: ${JSON.stringify(last)}`, { cause });
  });
}

/** Waits until all hosts with an agent serve the name. */
export const untilReady = (bed: Bed, name: string): Promise<DomainInfo> =>
  untilDomain(
    live(bed)[0]!,
    name,
    ({ state, hosts }) => state === 'ready' && hosts.length === live(bed).length,
  );
