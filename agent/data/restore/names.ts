/** Finds out whether the old mesh still serves its domains, and points them to this one (rules D38, D39). */

import type { RepoRestoreItem } from '../../../protocol/base/contract/recover.ts';
import { sampleDomainName } from '../../../protocol/base/formats/route.ts';
import { shoalCommand } from '../../../protocol/base/text/shell-word.ts';
import { decode } from '../../../protocol/base/wire/codec.ts';
import type { ObjectType } from '../../../protocol/model/objects/type.ts';
import { publishedConsoleType } from '../../../protocol/model/objects/types/access.ts';
import { publicZoneType } from '../../../protocol/model/objects/types/dns-zone.ts';
import { declaredRoutes } from '../../../protocol/model/services/routes.ts';
import { hasOwnershipMark, isWithinDomain } from '../../../protocol/network/domains/zones/records.ts';
import { type UnsealedZone, unsealedZoneOf } from '../../../protocol/network/domains/zones/zone.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import { retry } from '../../base/waiting.ts';
import { askForMeshId, resolveAddresses } from '../../features/domains/public-dns.ts';
import { lookUpNameOwnership, openDnsProvider } from '../../features/domains/zones/provider.ts';
import type { ParsedStateBackup } from '../mesh-backup/request.ts';
import type { RestoreRun } from './steps.ts';

const ASK_MS = 3_000;
/** New hosts must first start their proxies, and reach each other at their public addresses. */
const TAKE = { everyMs: 1_000, forMs: 90_000 };

export interface OldMeshDomain {
  name: string;
  /** the old mesh answers at this name */
  answers: boolean;
  /**
   * old: its records carry the old mesh's mark · own: this mesh keeps them, or will · manual: shoal has not
   * written them · unread: the zone gave no answer
   */
  records: 'old' | 'own' | 'manual' | 'unread';
}

const objectsIn = <T>(
  { objects = [] }: ParsedStateBackup,
  { type, shape }: ObjectType<T>,
): (T & { name: string })[] =>
  objects.flatMap((one) =>
    one.type === type && one.content
      ? [{ ...shape(decode(new Uint8Array(Buffer.from(one.content, 'base64'))), ''), name: one.name }]
      : [],
  );

export const domainsIn = ({ services }: ParsedStateBackup): string[] =>
  services.flatMap(({ spec }) => declaredRoutes(spec).map(({ name }) => name));

async function readZone(
  zone: UnsealedZone | undefined,
  name: string,
  old: readonly string[],
  own: string,
): Promise<[OldMeshDomain['records'], string[]]> {
  if (!zone || zone.isCertificatesOnly) return ['manual', []];
  const found = await openDnsProvider(zone)
    .then((provider) => lookUpNameOwnership(provider, name))
    .catch(() => null);
  if (!found) return ['unread', []];
  const addresses = found.records.flatMap(({ type, value }) =>
    type === 'A' || type === 'AAAA' ? value : [],
  );
  if (found.isOfWildcard) return ['manual', addresses];
  if (old.some((mesh) => hasOwnershipMark(found, mesh))) return ['old', addresses];
  return [
    hasOwnershipMark(found, own) || found.records.length + found.marks.length === 0 ? 'own' : 'manual',
    addresses,
  ];
}

/** Asks the zone as well as this host's resolver, which may not know a private zone. It changes nothing. */
export function checkOldDomains(
  { member }: RestoreRun,
  whole: ParsedStateBackup,
  stacks: readonly ParsedStateBackup[],
  oldMeshes: readonly string[],
): Promise<OldMeshDomain[]> {
  const zones = objectsIn(whole, publicZoneType).sort((a, b) => b.name.length - a.name.length);
  const consoles = objectsIn(whole, publishedConsoleType).map(({ domain }) => domain);
  const names = new Set([...[whole, ...stacks].flatMap(domainsIn), ...consoles]);
  async function look(name: string): Promise<OldMeshDomain> {
    const zone =
      member.loop.read((state) => unsealedZoneOf(state, name)) ??
      zones.find((one) => isWithinDomain(name, one.name));
    const [records, written] = await readZone(zone, name, oldMeshes, member.identity.mesh);
    const visited = sampleDomainName(name);
    const addresses = new Set([...written, ...((await resolveAddresses(visited, ASK_MS)) ?? [])]);
    const asked = await Promise.all([...addresses].map((address) => askForMeshId(address, visited, ASK_MS)));
    const answers = asked
      .flatMap(({ http, https }) => [http, https])
      .some((one) => typeof one === 'object' && oldMeshes.includes(one.text));
    return { name, records, answers };
  }
  return Promise.all([...names].sort().map(look));
}

/** Replaces only records that the old mesh has written. `isServed`: the services of the name run. */
export async function takeOverOldDomain(
  { routes, dryRun, cancelled }: RestoreRun,
  { name, records }: OldMeshDomain,
  isServed: boolean,
): Promise<RepoRestoreItem> {
  const item = (result: RepoRestoreItem['result'], detail: string | null): RepoRestoreItem => ({
    type: 'domain',
    name,
    result,
    detail,
  });
  const later = `\`${shoalCommand('domain', 'zone', 'take', name)}\` takes it later`;
  if (records === 'own') return item('unchanged', null);
  if (records === 'manual')
    return item(
      'skipped',
      'the old mesh has written no DNS records for it: check that it points to the new hosts',
    );
  if (records === 'unread') return item('missing', `its DNS zone could not be read; ${later}`);
  if (!isServed) return item('missing', `its stack is not running; ${later}`);
  if (dryRun) return item('restored', null);
  const take = async (replace?: string[]) =>
    (await routes.call('POST /domains/:name/take', { params: { name }, body: { replace } })).data;
  try {
    const { after } = await retry(async () => take((await take()).before), { ...TAKE, signal: cancelled });
    return item('restored', after.filter((line) => !line.startsWith('TXT')).join(', '));
  } catch (error) {
    cancelled.throwIfAborted();
    return item('missing', `${firstLineOf(error)}; ${later}`);
  }
}
