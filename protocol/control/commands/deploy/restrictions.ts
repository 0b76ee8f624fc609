/**
 * Stores what a deploy restricts, so that every host obeys it. A service of an earlier release lacks these
 * labels. Only a file adds them to it, since an update, a rollback or a restore must take nothing away.
 */

import type { PortConfig, ServiceSpec } from '../../../base/contract/spec.ts';
import { ENCLOSED_LABEL, INGRESS_PORTS_LABEL, STACK_SITE_LABEL } from '../../../base/formats/labels.ts';
import { ingressPortsText } from '../../../base/formats/ports.ts';
import type { DeployCommand } from '../../../base/input.ts';
import type { State } from '../../../base/state.ts';
import { sameValue } from '../../../base/wire/same.ts';
import { list, text } from '../../../base/wire/shape.ts';
import { hasOnlyInternalNetworks } from '../../../model/services/attachments.ts';
import { FILE_PORTS_GROUP, readDeployFact } from '../../../model/services/deploy-facts.ts';
import {
  hasFullSocketDespiteMount,
  withMeshSocketLabel,
} from '../../../model/services/options/mesh-socket.ts';
import { ingressPortsOf } from '../../../model/services/parts.ts';
import { isPortConfined, portKey } from '../../../model/services/published.ts';
import type { Service } from '../../../model/services/read.ts';
import { withSpecLabels, writeGroup } from '../../../model/services/write.ts';
import { publishesPort } from '../../../network/overlay/port-hosts.ts';

/** `docker stack deploy` sends a project, and `docker service update` does not. */
const isUpdate = ({ edit, project }: DeployCommand): boolean => edit !== undefined && !project;

export const withSocketAccess = (command: DeployCommand, held: ServiceSpec | undefined, given: ServiceSpec) =>
  withMeshSocketLabel(given, held !== undefined && isUpdate(command) && hasFullSocketDespiteMount(held));

export function withRestrictions(
  state: State,
  command: DeployCommand,
  service: Service | undefined,
  given: ServiceSpec,
): ServiceSpec {
  const { exact, edit } = command;
  const held = service?.spec;
  if (exact) return held ? withPortsKeptConfined(held, given) : given;
  if (typeof edit === 'object' && edit.isRollback) return given;
  const confined = held ? withStoredConfinement(held, given, edit !== undefined) : given;
  if (command.project?.variables) return withEnclosure(withoutIdleLabel(held, confined), undefined);
  const placed = service && edit ? withFilePortsConfined(state, service.id, confined) : confined;
  return withEnclosure(placed, isUpdate(command) ? held : undefined);
}

const filePortsOf = ({ table }: State, id: string): string[] =>
  readDeployFact(table, id, FILE_PORTS_GROUP, list(text())) ?? [];

const isLabelled = (spec: ServiceSpec | undefined): boolean =>
  spec?.Labels?.[INGRESS_PORTS_LABEL] !== undefined;

/** A label that confines nothing would count as a change, which a deployer may not make to every service. */
function withoutIdleLabel(held: ServiceSpec | undefined, given: ServiceSpec): ServiceSpec {
  const isPlaced = given.Labels?.[STACK_SITE_LABEL] || given.TaskTemplate.Placement?.Constraints?.length;
  return isPlaced || isLabelled(held) ? given : withLabel(given, INGRESS_PORTS_LABEL, undefined);
}

/**
 * Notes the ports that have no mode, and no label yet. Only today's command, which sends variables, says so.
 */
export function storeFilePorts(state: State, command: DeployCommand, id: string, spec: ServiceSpec): void {
  const sent = command.services.find(({ Name }) => Name === spec.Name);
  if (!command.project?.variables || !sent) return;
  const hasNoMode = (port: PortConfig): boolean => !isLabelled(sent) || isPortConfined(sent, port);
  const ports = isLabelled(spec) ? [] : ingressPortsOf(spec).filter(hasNoMode).map(portKey);
  if (!sameValue(ports, filePortsOf(state, id))) writeGroup(state, id, FILE_PORTS_GROUP, ports);
}

/** The first constraint of a service confines the ports of its file, whichever client adds it. */
function withFilePortsConfined(state: State, id: string, given: ServiceSpec): ServiceSpec {
  if (isLabelled(given) || !given.TaskTemplate.Placement?.Constraints?.length) return given;
  const ofFile = filePortsOf(state, id);
  const ports = ingressPortsOf(given).map(portKey);
  const everywhere = ports.filter((port) => !ofFile.includes(port));
  if (everywhere.length === ports.length) return given;
  return withLabel(given, INGRESS_PORTS_LABEL, ingressPortsText(everywhere));
}

const withLabel = (spec: ServiceSpec, key: string, value: string | undefined): ServiceSpec =>
  spec.Labels?.[key] === value ? spec : withSpecLabels(spec, { [key]: value });

function withEnclosure(given: ServiceSpec, updated: ServiceSpec | undefined): ServiceSpec {
  const isExempt = updated && hasOnlyInternalNetworks(updated) && !updated.Labels?.[ENCLOSED_LABEL];
  return withLabel(given, ENCLOSED_LABEL, hasOnlyInternalNetworks(given) && !isExempt ? 'true' : undefined);
}

/**
 * Only today's command says which ports a file opens on every host. No other client widens a stored port, but
 * a new port of Docker's client has Swarm's meaning.
 */
function withStoredConfinement(held: ServiceSpec, given: ServiceSpec, isOfDocker: boolean): ServiceSpec {
  const stored = held.Labels?.[INGRESS_PORTS_LABEL];
  const sent = given.Labels?.[INGRESS_PORTS_LABEL];
  if (stored === undefined || (sent !== undefined && (!isOfDocker || sent !== stored))) return given;
  const everywhere = ingressPortsOf(given).filter((port) =>
    publishesPort(held, port) ? !isPortConfined(held, port) : isOfDocker,
  );
  return withLabel(given, INGRESS_PORTS_LABEL, ingressPortsText(everywhere.map(portKey)));
}

/** A backup may be from before a port was confined, and nobody is asked during a restore. */
function withPortsKeptConfined(held: ServiceSpec, given: ServiceSpec): ServiceSpec {
  const wide = ingressPortsOf(given).filter((port) => !isPortConfined(given, port));
  const everywhere = wide.filter((port) => !publishesPort(held, port) || !isPortConfined(held, port));
  if (everywhere.length === wide.length) return given;
  return withLabel(given, INGRESS_PORTS_LABEL, ingressPortsText(everywhere.map(portKey)));
}
