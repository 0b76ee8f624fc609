/** Finds an image that the processors of its hosts cannot run (rule N23). */

import { runningClaims } from '../../auction/slots/slots.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import { familiarImageName, withoutDigest } from '../../base/formats/image-name.ts';
import { emulatorNames, machineOf, platformOf, runsOneOfPlatforms } from '../../base/formats/platform.ts';
import type { State } from '../../base/state.ts';
import type { HostAttributes } from '../../model/services/constraints/parse.ts';
import { containerOptions } from '../../model/services/options/index.ts';
import { isGlobal } from '../../model/services/read.ts';
import type { ImageChange, PlatformFindings } from '../../views/queries/platforms.ts';
import {
  discoveredPlatforms,
  emulatedPlatformOf,
  hostsMeetingConstraints,
  isNewImage,
  joinHostNames,
  pinnedImageOf,
} from '../../views/queries/platforms.ts';
import type { ChangeGuard } from './change.ts';
import { unprefixedFaultsPerService } from './change.ts';

export const architectureGuard: ChangeGuard = (state, change) =>
  unprefixedFaultsPerService(change, (step) => architectureFault(state, step, change.facts?.platforms));

const platformsIn = (hosts: HostAttributes[]): string =>
  [...new Set(hosts.map(platformOf))].sort().join(', ');

/** Returns one line if the service's processor and those of its hosts do not match. */
export function architectureFault(
  state: State,
  wanted: ImageChange,
  facts: PlatformFindings | undefined,
): string | null {
  const { spec, held } = wanted;
  const platforms = discoveredPlatforms(state, wanted, facts) ?? [];
  const { platform } = containerOptions(spec);
  if (platforms.length === 0 && platform === undefined) return null;
  const hosts = hostsMeetingConstraints(state, spec);
  const isOnly = `${spec.Name}: image ${familiarImageName(withoutDigest(pinnedImageOf(wanted)))} is for ${platforms.join(', ')}`;
  const none = `but no host has that CPU architecture (the eligible hosts are ${platformsIn(hosts)})`;
  if (platform !== undefined) {
    if (isUnrunnable(state, spec, facts?.emulated))
      return `${spec.Name}: its platform is ${platform}, ${none}: remove or change \`platform\`, or install QEMU on a host`;
    return runsOneOfPlatforms(platforms, machineOf(platform))
      ? null
      : `${isOnly}, but its platform is ${platform}: remove or change \`platform\`, or use another image`;
  }
  const unfit = hosts.filter((host) => !runsOneOfPlatforms(platforms, host));
  if (unfit.length > 0 && unfit.length === hosts.length)
    return `${isOnly}, ${none}: build or choose an image for ${platformsIn(hosts)}, or set \`platform\` if a host emulates it`;
  if (!held || !isGlobal(spec) || !isNewImage(wanted)) return null;
  const running = runningClaims(state, held).map(({ row }) => row.origin);
  const dropped = unfit.filter(({ host }) => running.includes(host));
  if (dropped.length === 0) return null;
  return `${isOnly}, so its task on ${joinHostNames(dropped)} (${platformsIn(dropped)}) would stop: use an image that supports that CPU architecture too, or add a constraint on node.platform.arch`;
}

function isUnrunnable(state: State, spec: ServiceSpec, emulated: string[] | undefined): boolean {
  const platform = emulated && emulatedPlatformOf(state, spec);
  if (!platform) return false;
  return !hostsMeetingConstraints(state, spec).some((host) =>
    emulatorNames(platform, host).some((name) => emulated.includes(name)),
  );
}
