/** Finds an image that the processors of its hosts cannot run (rule N23). */

import { runningClaims } from '../../auction/slots/slots.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import { familiarImage, withoutDigest } from '../../base/formats/image-name.ts';
import { emulatorNames, fits, machineOf, platformOf } from '../../base/formats/platform.ts';
import type { State } from '../../base/state.ts';
import type { Described } from '../../model/services/constraints/parse.ts';
import { containerOptions } from '../../model/services/options/index.ts';
import { isGlobal } from '../../model/services/read.ts';
import type { PlatformFindings, WithImage } from '../../views/queries/platforms.ts';
import {
  foreignPlatform,
  hostsFor,
  isNewImage,
  learntPlatforms,
  namesIn,
  pinnedImageOf,
} from '../../views/queries/platforms.ts';
import type { Guard } from './change.ts';
import { namedFaultsOfEach } from './change.ts';

export const processors: Guard = (state, change) =>
  namedFaultsOfEach(change, (step) => processorFault(state, step, change.facts?.platforms));

const platformsIn = (hosts: Described[]): string => [...new Set(hosts.map(platformOf))].sort().join(', ');

/** Returns one line if the service's processor and those of its hosts do not match. */
export function processorFault(
  state: State,
  wanted: WithImage,
  facts: PlatformFindings | undefined,
): string | null {
  const { spec, held } = wanted;
  const platforms = learntPlatforms(state, wanted, facts) ?? [];
  const { platform } = containerOptions(spec);
  if (platforms.length === 0 && platform === undefined) return null;
  const hosts = hostsFor(state, spec);
  const isOnly = `${spec.Name}: image ${familiarImage(withoutDigest(pinnedImageOf(wanted)))} is for ${platforms.join(', ')}`;
  const none = `but no host has that CPU architecture (the eligible hosts are ${platformsIn(hosts)})`;
  if (platform !== undefined) {
    if (isUnrunnable(state, spec, facts?.emulated))
      return `${spec.Name}: its platform is ${platform}, ${none}: remove or change \`platform\`, or install QEMU on a host`;
    return fits(platforms, machineOf(platform))
      ? null
      : `${isOnly}, but its platform is ${platform}: remove or change \`platform\`, or use another image`;
  }
  const unfit = hosts.filter((host) => !fits(platforms, host));
  if (unfit.length > 0 && unfit.length === hosts.length)
    return `${isOnly}, ${none}: build or choose an image for ${platformsIn(hosts)}, or set \`platform\` if a host emulates it`;
  if (!held || !isGlobal(spec) || !isNewImage(wanted)) return null;
  const running = runningClaims(state, held).map(({ row }) => row.origin);
  const dropped = unfit.filter(({ host }) => running.includes(host));
  if (dropped.length === 0) return null;
  return `${isOnly}, so its task on ${namesIn(dropped)} (${platformsIn(dropped)}) would stop: use an image that supports that CPU architecture too, or add a constraint on node.platform.arch`;
}

function isUnrunnable(state: State, spec: ServiceSpec, emulated: string[] | undefined): boolean {
  const platform = emulated && foreignPlatform(state, spec);
  if (!platform) return false;
  return !hostsFor(state, spec).some((host) =>
    emulatorNames(platform, host).some((name) => emulated.includes(name)),
  );
}
