/**
 * Stores what a deploy restricts, so that every host obeys it. A service of an earlier release lacks these
 * labels. Only a file adds them to it, since an update, a rollback or a restore must take nothing away.
 */

import type { ServiceSpec } from '../../../base/contract/spec.ts';
import { ENCLOSED_LABEL, INGRESS_PORTS_LABEL } from '../../../base/formats/labels.ts';
import { ingressPortsText } from '../../../base/formats/ports.ts';
import type { DeployCommand } from '../../../base/input.ts';
import { hasOnlyInternalNetworks } from '../../../model/services/attachments.ts';
import {
  hasFullSocketDespiteMount,
  withMeshSocketLabel,
} from '../../../model/services/options/mesh-socket.ts';
import { ingressPortsOf } from '../../../model/services/parts.ts';
import { isPortConfined, portKey } from '../../../model/services/published.ts';
import { withSpecLabels } from '../../../model/services/write.ts';
import { publishesPort } from '../../../network/overlay/port-hosts.ts';

/** `docker stack deploy` sends a project, and `docker service update` does not. */
const isUpdate = ({ edit, project }: DeployCommand): boolean => edit !== undefined && !project;

export const withSocketAccess = (command: DeployCommand, held: ServiceSpec | undefined, given: ServiceSpec) =>
  withMeshSocketLabel(given, held !== undefined && isUpdate(command) && hasFullSocketDespiteMount(held));

export function withRestrictions(
  command: DeployCommand,
  held: ServiceSpec | undefined,
  given: ServiceSpec,
): ServiceSpec {
  const { exact, edit } = command;
  if (exact) return held ? withPortsKeptConfined(held, given) : given;
  if (typeof edit === 'object' && edit.isRollback) return given;
  const confined = held ? withStoredConfinement(held, given, edit !== undefined) : given;
  return withEnclosure(confined, isUpdate(command) ? held : undefined);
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
