/** Turns a specification of a Docker client into the stored form. `shown-spec.ts` goes the other way. */

import { jobKeepsOldConfigs } from '../../auction/jobs/job-files.ts';
import type { Failure } from '../../base/contract/errors.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import { failure } from '../../base/failures/errors.ts';
import { labelsOfClass } from '../../base/formats/label-classes.ts';
import {
  AUTOSCALE_LABEL,
  DEFAULT_ROUTE_PORT_LABEL,
  DONE_ON_EXIT_LABEL,
  ENCRYPTED_NETWORKS_LABEL,
  EXTERNAL_VOLUMES_LABEL,
  FENCED_LABEL,
  INTERNAL_NETWORK_OPTION,
  LISTEN_PORTS_LABEL,
  MAX_SYNC_PAUSE_LABEL,
  NETWORK_MODE_LABEL,
  SELINUX_LABEL,
  STANDBY_LABEL,
} from '../../base/formats/labels.ts';
import { IMAGE_LABEL, STACK_LABEL } from '../../base/formats/spec.ts';
import type { State } from '../../base/state.ts';
import { integer, list, object, optional, readIfValid, text } from '../../base/wire/shape.ts';
import { fileUses, withFileVersions } from '../../model/files/uses.ts';
import { fileDetailsOf } from '../../model/objects/files/details.ts';
import { newestFileVersion } from '../../model/objects/files/versions.ts';
import { isVipMode } from '../../model/services/addresses.ts';
import { attachmentsOf } from '../../model/services/attachments.ts';
import { describeSpecChanges } from '../../model/services/changes.ts';
import { checkSpec } from '../../model/services/check.ts';
import {
  autoAssignedPortsOf,
  withoutAutoAssignedPorts,
  withPorts,
} from '../../model/services/chosen-ports.ts';
import { isFailure, serviceNamed } from '../../model/services/find.ts';
import { asksRestartAlways, hasJobMode, isPlainObject, portsOf } from '../../model/services/parts.ts';
import { withUnsentSettings } from '../../model/services/unsent.ts';
import { canonicalText } from './go-json.ts';
import { BUILT_IN_NETWORKS, findSwarmNetwork } from './networks.ts';
import { keepNewerFields } from './newer-keys.ts';
import {
  swarmAttachments,
  swarmEndpointSpec,
  swarmServiceMode,
  swarmTaskTemplate,
  swarmUpdateConfig,
  templateWithDefaults,
} from './shown-spec.ts';

/** `body`: untrusted, after `fromGoJson`. */
export function parseDockerClientSpec(state: State, body: Record<string, unknown>): ServiceSpec | Failure {
  const task = Object(body['TaskTemplate']);
  if (!task.ContainerSpec?.Image)
    return failure('BAD_SPEC', 'ContainerSpec: image reference must be provided');
  const { Mounts } = task.ContainerSpec;
  const ContainerSpec = {
    ...task.ContainerSpec,
    ...(Array.isArray(Mounts) && { Mounts: Mounts.map(plainMount) }),
  };
  const checked = checkSpec({ ...body, TaskTemplate: { ...task, ContainerSpec } });
  if ('why' in checked) return failure('BAD_SPEC', checked.why);
  const { spec } = checked;
  // The core takes any value here, and Docker's clients could not read a list of services with a wrong one.
  if (!readIfValid(unread, spec, ''))
    return failure(
      'BAD_SPEC',
      `service ${spec.Name}: ForceUpdate, Platforms or the Name of a port has a wrong type`,
    );
  const modes = Object.keys(spec.Mode ?? {});
  const Mode = swarmServiceMode(spec);
  if (modes.some((mode) => !(mode in Mode)))
    return failure(
      'BAD_SPEC',
      `service ${spec.Name}: Mode needs one of Replicated, Global, ReplicatedJob, GlobalJob`,
    );
  return withNetworkNames(state, { ...spec, Mode });
}

/** A mount without a type is a folder of the host. `Consistency` means nothing on Linux. */
function plainMount(mount: unknown): unknown {
  if (!isPlainObject(mount)) return mount;
  const { Consistency: _consistency, ...rest } = mount;
  return { Type: 'bind', ...rest };
}

const platform = object({ Architecture: optional(text()), OS: optional(text()) });
const unread = object({
  TaskTemplate: object({
    ForceUpdate: optional(integer()),
    Placement: optional(object({ Platforms: optional(list(platform)) })),
  }),
  EndpointSpec: optional(object({ Ports: optional(list(object({ Name: optional(text()) }))) })),
});

const attachments = list(object({ Target: text(), Aliases: optional(list(text(253))) }), 100);

/**
 * Networks are stored by name, and beside the task template: another network is no reason to replace
 * containers.
 */
function withNetworkNames(state: State, { Networks: beside, ...spec }: ServiceSpec): ServiceSpec | Failure {
  const { Networks: listed = beside ?? [], ...TaskTemplate } = spec.TaskTemplate;
  if (!readIfValid(attachments, listed, ''))
    return failure('BAD_SPEC', `service ${spec.Name}: Networks: expected at most 100, each with a Target`);
  const wanted = attachmentsOf({ TaskTemplate, Networks: listed as unknown[] });
  const Networks: object[] = [];
  for (const { network, aliases, isInternal } of wanted) {
    const found = findSwarmNetwork(state, network);
    if (isFailure(found)) return found;
    if (BUILT_IN_NETWORKS.includes(found.Name)) {
      if (wanted.length > 1)
        return failure('BAD_SPEC', `service ${spec.Name}: network ${found.Name} must be its only network`);
      const Labels = { ...TaskTemplate.ContainerSpec.Labels, [NETWORK_MODE_LABEL]: found.Name };
      return {
        ...spec,
        TaskTemplate: { ...TaskTemplate, ContainerSpec: { ...TaskTemplate.ContainerSpec, Labels } },
      };
    }
    Networks.push({
      Target: found.Name,
      ...(aliases.length > 0 && { Aliases: aliases }),
      ...((isInternal || found.Internal) && { DriverOpts: { [INTERNAL_NETWORK_OPTION]: 'true' } }),
    });
  }
  return { ...spec, TaskTemplate, ...(Networks.length > 0 && { Networks }) };
}

/** For each part of a specification, the form in which two of them are compared. */
const PARTS: Record<string, (state: State, spec: ServiceSpec) => unknown> = {
  TaskTemplate: (state, spec) => templateWithDefaults(state, swarmTaskTemplate(state, spec.TaskTemplate)),
  Networks: swarmAttachments,
  EndpointSpec: (_, spec) => ({
    ...swarmEndpointSpec(withoutAutoAssignedPorts(spec)),
    isVip: isVipMode(spec),
  }),
  UpdateConfig: (_, { UpdateConfig }) => UpdateConfig && swarmUpdateConfig(UpdateConfig),
  RollbackConfig: (_, { RollbackConfig }) => RollbackConfig && swarmUpdateConfig(RollbackConfig),
};

/**
 * Keeps each stored part that the client has sent back with the same meaning. Otherwise scaling would replace
 * all containers, and overwrite what another host has changed meanwhile. `api`: minor version that the client
 * speaks.
 */
export function mergeDockerClientSpec(
  state: State,
  held: ServiceSpec,
  sent: ServiceSpec,
  api: number,
): ServiceSpec {
  const given = withSettingsOfShoal(state, held, sent);
  const ContainerSpec = keepNewerFields(
    given.TaskTemplate.ContainerSpec,
    held.TaskTemplate.ContainerSpec,
    api,
  );
  const { ForceUpdate } = held.TaskTemplate;
  const TaskTemplate = { ...(ForceUpdate && { ForceUpdate }), ...given.TaskTemplate, ContainerSpec };
  const EndpointSpec = editedEndpoint(held, given);
  const spec = withFileVersions(
    { ...withUnsaidLabels(held, given), TaskTemplate, ...(EndpointSpec && { EndpointSpec }) },
    ({ kind, name }) => fileUses(held).find((use) => use.kind === kind && use.name === name)?.id ?? '',
  );
  const same = Object.entries(PARTS).filter(
    ([key, form]) => canonicalText(form(state, spec), key) === canonicalText(form(state, held), key),
  );
  const kept = Object.fromEntries(same.map(([key]) => [key, held[key]]));
  const chosen = 'EndpointSpec' in kept ? autoAssignedPortsOf(held) : [];
  const merged = { ...spec, ...kept, ...(echoesCount(state, given) && held.Mode && { Mode: held.Mode }) };
  const edited = isOfStackDeploy(given) ? withStackFiles(state, merged) : merged;
  return chosen.length > 0 ? withPorts(edited, portsOf(held), chosen) : edited;
}

/**
 * True if the client sends back the count of a service that stays autoscaled. It does not ask for a new
 * minimum by that.
 */
const echoesCount = (state: State, given: ServiceSpec): boolean =>
  given.Labels?.[AUTOSCALE_LABEL] !== undefined &&
  !isOfStackDeploy(given) &&
  given.Mode?.Replicated !== undefined &&
  given.Mode.Replicated.Replicas === serviceNamed(state, given.Name)?.autoscale?.count;

/** True for a specification of `docker stack deploy`. Other clients send back what they have read. */
export const isOfStackDeploy = ({ Labels, TaskTemplate }: ServiceSpec): boolean =>
  Labels?.[IMAGE_LABEL] !== undefined && TaskTemplate['Runtime'] === undefined;

/**
 * Gives a finished service the newest versions of its stack's files. `docker stack deploy` has stored them by
 * now, but that step skipped services whose tasks have ended. Services in a job mode keep their versions
 * (rule D11).
 */
function withStackFiles(state: State, spec: ServiceSpec): ServiceSpec {
  const held = serviceNamed(state, spec.Name);
  if (!held || hasJobMode(spec) || !jobKeepsOldConfigs(state, held)) return spec;
  return withFileVersions(spec, ({ kind, name, id }) => {
    const newest = newestFileVersion(state.table, kind, name);
    return newest && fileDetailsOf(state.table, newest.id).labels[STACK_LABEL] === held.stack
      ? newest.id
      : id;
  });
}

/**
 * Labels for compose keys that `docker stack deploy` does not send. Without them replicas get other volumes,
 * and domains another port.
 */
const UNSAID = [
  EXTERNAL_VOLUMES_LABEL,
  DEFAULT_ROUTE_PORT_LABEL,
  LISTEN_PORTS_LABEL,
  SELINUX_LABEL,
  ENCRYPTED_NETWORKS_LABEL,
];

/**
 * Lists the labels for protection and `autoscale` that stay, although `docker stack deploy` has not sent
 * them: its file may have them under `x-shoal` (rule A2).
 */
export function unsaidSettingLabels(held: ServiceSpec, given: ServiceSpec): string[] {
  if (!isOfStackDeploy(given)) return [];
  const said = Object.keys(given.Labels ?? {});
  // A file that has the label for standbys has all their settings.
  if (said.includes(STANDBY_LABEL)) said.push(FENCED_LABEL, MAX_SYNC_PAUSE_LABEL);
  return [AUTOSCALE_LABEL, ...labelsOfClass('data-protection')].filter(
    (key) => held.Labels?.[key] !== undefined && !said.includes(key),
  );
}

function withSettingsOfShoal(state: State, held: ServiceSpec, given: ServiceSpec): ServiceSpec {
  const service = isOfStackDeploy(given) ? serviceNamed(state, held.Name) : undefined;
  return service ? withUnsentSettings(state, service, given) : given;
}

/** Names the settings of `shoal deploy` that stay, since `docker stack deploy` cannot send them. */
export const keptSettingWords = (state: State, held: ServiceSpec, given: ServiceSpec): string[] =>
  describeSpecChanges(given, withSettingsOfShoal(state, held, given));

function withUnsaidLabels(held: ServiceSpec, given: ServiceSpec): ServiceSpec {
  const unsaid = [...UNSAID, ...unsaidSettingLabels(held, given)];
  if (!asksRestartAlways(given)) unsaid.push(DONE_ON_EXIT_LABEL);
  const kept = Object.entries(held.Labels ?? {}).filter(([key]) => unsaid.includes(key));
  return isOfStackDeploy(given)
    ? { ...given, Labels: { ...Object.fromEntries(kept), ...given.Labels } }
    : given;
}

/**
 * A service without an endpoint mode is shown as `vip`. A client that only sends that back is not asking for
 * a virtual IP. Such a specification is recognized by the shown `Runtime`, which `docker stack deploy` does
 * not send.
 */
function editedEndpoint(held: ServiceSpec, given: ServiceSpec): ServiceSpec['EndpointSpec'] {
  const isEcho = isVipMode(given) && !held.EndpointSpec?.Mode && given.TaskTemplate['Runtime'] !== undefined;
  const { Mode: _shown, ...rest } = given.EndpointSpec ?? {};
  return isEcho ? rest : given.EndpointSpec;
}
