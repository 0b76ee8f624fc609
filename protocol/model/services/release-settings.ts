/**
 * The settings of a release besides its containers, which a rollback returns too (rule C51). `RollbackConfig`
 * is not among them, since it says how that very rollback is done.
 */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { classOfLabel } from '../../base/formats/label-classes.ts';
import { isLabelGroup, labelGroup, labelKeyOfGroup } from '../../rows/records/label.ts';
import { isReadableSpec } from './check.ts';
import { ingressPortsOf, portsOf } from './parts.ts';

/** Each label has its own key, `label.KEY`. Null stands for a setting that is absent. */
export type ReleaseSettings = Record<string, unknown>;

const isOfRelease = ([key]: readonly [string, unknown]): boolean => classOfLabel(key) === 'release';

const withoutAbsent = (all: ReleaseSettings): ReleaseSettings =>
  Object.fromEntries(Object.entries(all).filter(([, value]) => value !== undefined && value !== null));

export function releaseSettings(spec: ServiceSpec): ReleaseSettings {
  const labels = Object.entries(spec.Labels ?? {}).filter(isOfRelease);
  return withoutAbsent({
    ...Object.fromEntries(labels.map(([key, value]) => [labelGroup(key), value])),
    UpdateConfig: spec.UpdateConfig,
    Networks: spec.Networks,
    EndpointMode: spec.EndpointSpec?.Mode,
    Ports: ingressPortsOf(spec),
  });
}

/** Replaces all settings of the release. Members may write anything, so unreadable ones change nothing. */
export function withReleaseSettings(spec: ServiceSpec, settings: ReleaseSettings | undefined): ServiceSpec {
  if (!settings) return spec;
  const { UpdateConfig, Networks, EndpointMode, Ports = [], ...others } = withoutAbsent(settings);
  const returned = Object.entries(others)
    .filter(([key]) => isLabelGroup(key))
    .map(([key, value]) => [labelKeyOfGroup(key), value] as const)
    .filter(isOfRelease);
  const kept = Object.entries(spec.Labels ?? {}).filter((one) => !isOfRelease(one));
  const Labels = Object.fromEntries([...returned, ...kept]);
  const hostPorts = portsOf(spec).filter(({ PublishMode }) => PublishMode === 'host');
  const EndpointSpec = withoutAbsent({
    ...spec.EndpointSpec,
    Mode: EndpointMode,
    Ports: [Ports, hostPorts].flat(),
  });
  const whole = withoutAbsent({ ...spec, Labels, UpdateConfig, Networks, EndpointSpec });
  return isReadableSpec(whole) ? whole : spec;
}
