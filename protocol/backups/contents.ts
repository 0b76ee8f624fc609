/** Tells which volumes a backup holds, on which hosts they are, and in which containers its commands run (rule G2). */
import type { BackupInfo } from '../contract/backups.ts';
import type { VolumeInfo } from '../contract/volume-info.ts';
import type { HostId } from '../identity.ts';
import { desiredSlots, publishedClaim } from '../placement/slots.ts';
import { volumeInfo } from '../queries/volumes.ts';
import { isGlobal, type Service } from '../services/read.ts';
import type { State } from '../state.ts';
import { namesOfVolumes } from '../volumes/known.ts';
import { freeSourcesOf, isOfSource, madeOf, sourcesOf } from '../volumes/of-slot.ts';
import { type BackupPlan, servicesOfPlan } from './plans.ts';

/** Returns why no backup can hold this mount of a service, or null. */
export function whyLeftOut({ spec }: Pick<Service, 'spec'>, source: string): string | null {
  if (madeOf(spec).some(([name, made]) => name === source && made))
    return 'it has a driver or options, so its files are elsewhere';
  return isGlobal(spec) ? `the global service ${spec.Name} has other data on each host` : null;
}

interface Contents extends Pick<BackupInfo, 'leftOut'> {
  volumes: VolumeInfo[];
}

export function contentsOf(state: State, plan: BackupPlan): Contents {
  const { volume: only, exclude = [] } = plan.settings;
  const services = servicesOfPlan(state, plan);
  const names = namesOfVolumes(state);
  const volumes = new Map<string, VolumeInfo>();
  const leftOut = new Map<string, string>();
  for (const service of services)
    for (const source of [...sourcesOf(service.spec), ...freeSourcesOf(service.spec)]) {
      if (only !== undefined && source !== only) continue;
      const why = exclude.includes(source) ? 'it is excluded' : whyLeftOut(service, source);
      const found = names
        .filter((name) => isOfSource(source, name))
        .map((name) => volumeInfo(state, name))
        .filter(({ copies, lostOn }) => lostOn !== undefined || copies.some(({ isUsed }) => isUsed));
      if (why !== null || found.length === 0) leftOut.set(source, why ?? 'it has no data yet');
      else for (const one of found) volumes.set(one.name, one);
    }
  for (const name of only === undefined ? names : []) {
    const { unnamed, usedBy } = volumeInfo(state, name);
    if (unnamed && services.some((one) => usedBy.includes(one.name)))
      leftOut.set(`${unnamed.path} of ${unnamed.task}`, 'the volume has no name: give it one');
  }
  return {
    volumes: [...volumes.values()]
      .filter(({ name }) => !leftOut.has(name))
      .sort((a, b) => (a.name < b.name ? -1 : 1)),
    leftOut: [...leftOut].map(([name, why]) => ({ name, why })),
  };
}

/** The share of one host in a backup. All its volumes are copied in one pause. */
interface Part {
  host: HostId;
  volumes: string[];
  commands: { container: string; before?: string | undefined; after?: string | undefined }[];
}

/** Returns one line if no complete backup can be made now. */
export function partsOf(state: State, plan: BackupPlan): Part[] | string {
  const { volumes, leftOut } = contentsOf(state, plan);
  if (plan.kind === 'volume' && volumes.length === 0)
    return `${plan.name} cannot be read, since ${leftOut[0]?.why ?? 'no service mounts it'}`;
  const parts = new Map<HostId, Part>();
  for (const { name, copies, lostOn } of volumes) {
    const copy = copies.find(({ isUsed }) => isUsed);
    if (!copy || lostOn !== undefined) return `${name} is lost, and waits for a restore`;
    if (copy.state !== 'alive' && copy.state !== 'suspect')
      return `${name} is on ${copy.host}, whose state is ${copy.state}`;
    const part = parts.get(copy.hostId) ?? { host: copy.hostId, volumes: [], commands: [] };
    part.volumes.push(name);
    parts.set(part.host, part);
  }
  for (const { service, settings } of plan.members) {
    const { before, after } = settings;
    if (before === undefined && after === undefined) continue;
    for (const slot of desiredSlots(state, service)) {
      const claim = publishedClaim(state, slot);
      const part = claim && parts.get(claim.row.origin);
      if (!part || !claim.body.container)
        return `a task of ${service.name} does not run, so the commands of the backup cannot run in it`;
      part.commands.push({ container: claim.body.container, before, after });
    }
  }
  return [...parts.values()];
}
