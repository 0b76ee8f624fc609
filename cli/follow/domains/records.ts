/**
 * The notes and waits of `shoal deploy` and `shoal host drain` for public DNS. Without a DNS zone there are
 * none.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import type { DnsZoneInfo } from '../../../protocol/base/contract/zones.ts';
import { DOMAINS_LABEL } from '../../../protocol/base/formats/labels.ts';
import { readDomainRoutes } from '../../../protocol/base/formats/route.ts';
import { durationText } from '../../../protocol/base/text/duration-text.ts';
import { foreignDnsRecordsNote } from '../../../protocol/base/words/zones.ts';
import { CommandError } from '../../base/failure.ts';
import { oneLine } from '../../base/output/output.ts';
import type { Context } from '../../connection/context.ts';
import { detachable } from '../wait/detachable.ts';
import { pollAgentUntil } from '../wait/look.ts';

const zonesOf = async (context: Context): Promise<DnsZoneInfo[]> =>
  (await context.call('GET /zones', {})).data;

/**
 * Returns notes on the domains that shoal cannot point at the mesh. The deploy is already applied, so errors
 * are ignored.
 */
export async function recordNotes(context: Context, services: readonly ServiceSpec[]): Promise<string[]> {
  const labels = services.flatMap(({ Labels, TaskTemplate }) => [Labels, TaskTemplate.ContainerSpec.Labels]);
  const routes = readDomainRoutes(labels.map((one) => one?.[DOMAINS_LABEL] ?? '').join());
  const given = 'why' in routes ? [] : routes.map(({ name }) => name);
  if (given.length === 0) return [];
  const own = ({ names }: DnsZoneInfo) => names.filter(({ name }) => given.includes(name));
  const isRead = (zone: DnsZoneInfo): boolean =>
    zone.faults.length > 0 || own(zone).every(({ state }) => state !== 'unchecked');
  const look = () => zonesOf(context);
  const zones = await pollAgentUntil(look, (all) => all.every(isRead), {
    timeoutMs: 6_000,
    everyMs: 250,
  }).catch((error) => (error instanceof CommandError ? [] : Promise.reject(error)));
  const foreign = (zone: DnsZoneInfo): string[] =>
    own(zone).flatMap(({ name, state }) => (state === 'foreign' ? foreignDnsRecordsNote(name) : []));
  return zones.flatMap((zone) => (own(zone).length > 0 ? [...zone.faults, ...foreign(zone)] : []));
}

/**
 * Waits until DNS and resolvers no longer name a drained host. Returns false, and says why, if DNS still
 * does.
 */
export async function untilOutOfDns(context: Context, host: string): Promise<boolean> {
  // An address that another host shares, such as a router's, stays in DNS, so do not wait for it.
  const timesOf = (zones: DnsZoneInfo[]): (number | null)[] =>
    zones.flatMap(({ hosts }) => {
      const own = hosts.find(({ name }) => name === host);
      const isShared = hosts.some(
        (other) => other !== own && other.addresses.some((one) => own?.addresses.includes(one)),
      );
      return own && !isShared ? [own.cachedMs] : [];
    });
  const wait = async ({ show }: { show(lines: string[]): void }): Promise<boolean> => {
    const isOut = (zones: DnsZoneInfo[]): boolean => !timesOf(zones).includes(null);
    const zones = await pollAgentUntil(() => zonesOf(context), isOut, { timeoutMs: 30_000, everyMs: 500 });
    if (!isOut(zones)) {
      const why =
        zones.flatMap(({ faults }) => faults)[0] ?? 'no other host can replace it in the DNS records';
      context.tell(`shoal: ${host} is drained, but public DNS still sends visitors to it: ${oneLine(why)}`);
      return false;
    }
    const leftMs = Math.max(0, ...timesOf(zones).map(Number));
    if (leftMs === 0) return true;
    show([
      `${host} was removed from public DNS, and resolvers may return it for ${durationText(leftMs)} more`,
    ]);
    await sleep(leftMs);
    show([]);
    context.tell(`the TTL has expired: no visitor is sent to ${host}`);
    return true;
  };
  return detachable(context, wait, 'shoal domain zone ls');
}
