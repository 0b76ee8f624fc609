/** Reads `networks` of a service and of the file. They say which services reach each other. */
import { isIP } from 'node:net';
import { asksForEncryption } from '../../../protocol/base/words/encryption.ts';
import type { NetworkDraft, ProjectDraft, ServiceDraft } from '../draft.ts';
import type { Value } from '../read/tree.ts';
import {
  expected,
  isMap,
  readFlag,
  readLabels,
  readList,
  readText,
  reject,
  rejectUnsupported,
  type Scope,
  withDefinition,
  within,
} from '../read/values.ts';
import { note } from '../report.ts';
import { readExternal } from './external.ts';
import { field, honoured, type Key, type Keys, needless, noEffect, readKeys } from './key.ts';

interface Attachment {
  aliases?: string[];
}

const CHOSEN = 'the host chooses the address; services find each other by name';
const ONE_ADDRESS = 'a container has one address, whatever networks it is on';

export const ATTACHMENT_KEYS: Keys<Attachment> = {
  aliases: field('aliases', (value, scope) => readList(value, scope, 'names', readText)),
  driver_opts: noEffect('all networks use the same driver'),
  gw_priority: needless(ONE_ADDRESS),
  interface_name: noEffect('a container has one interface, eth0'),
  ipv4_address: noEffect(CHOSEN),
  ipv6_address: noEffect('containers only have IPv4 addresses'),
  link_local_ips: noEffect(CHOSEN),
  mac_address: noEffect(CHOSEN),
  priority: needless(ONE_ADDRESS),
  use_service_name_alias: noEffect('a service always answers to its name', (text) => text === 'true'),
};

/** Reads a list of networks, or a map with the service's aliases on each network. */
const readAttachments = (value: Value, scope: Scope): ServiceDraft['networks'] => {
  if (value.kind === 'list') {
    const names = readList(value, scope, 'names of networks', readText) ?? [];
    return new Map(names.map((name) => [name, { at: value.at, aliases: [] }]));
  }
  if (value.kind !== 'map') return expected(value, scope, 'a list or a map of networks');
  const found: ServiceDraft['networks'] = new Map();
  for (const [name, { keyAt, value: inner }] of value.entries) {
    const draft: Attachment = {};
    readKeys(ATTACHMENT_KEYS, inner, draft, within(scope, name));
    const fixed = inner.kind === 'map' ? inner.entries.get('ipv4_address')?.value : undefined;
    const address = fixed?.kind === 'scalar' ? readText(fixed, within(scope, name)) : undefined;
    found.set(name, { at: keyAt, aliases: draft.aliases ?? [], address });
  }
  return found;
};

export const SERVICE_NETWORKS: Key<ServiceDraft> = field('networks', readAttachments);

const isNo = (text: string): boolean => /^(|false)$/i.test(text);

const BRIDGE = 'com.docker.network.bridge.';
const HOST_BINDING = `${BRIDGE}host_binding_ipv4`;

/** Options that restrict a network when they are false, with what to write instead. */
const RESTRICTIONS = new Map([
  [`${BRIDGE}enable_icc`, 'give the services networks of their own'],
  [`${BRIDGE}enable_ip_masquerade`, 'write `internal: true`'],
]);

const readDriverOptions = (value: Value, draft: NetworkDraft, scope: Scope): void => {
  const options = readLabels(value, scope) ?? new Map<string, string>();
  const ignored: string[] = [];
  for (const [key, text] of options) {
    const instead = /^(0|f|false)$/i.test(text) ? RESTRICTIONS.get(key) : undefined;
    if (key === 'encrypted') draft.encrypted = asksForEncryption(text);
    else if (key === HOST_BINDING && isIP(text)) draft.portAddress = text;
    else if (key === HOST_BINDING) reject(value, scope, `${key}: expected an address such as 127.0.0.1`);
    else if (instead) rejectUnsupported(value, scope, `${key} cannot be turned off: ${instead}`);
    else ignored.push(key);
  }
  if (ignored.length > 0)
    note(
      scope.report,
      'no-effect',
      value.at,
      scope.key,
      'no effect here: only the options encrypted and host_binding_ipv4 are used',
    );
};

export const NETWORK_KEYS: Keys<NetworkDraft> = {
  attachable: field('attachable', readFlag),
  driver: noEffect('every network of the mesh spans all hosts', (text) =>
    /^(|default|bridge|overlay)$/.test(text),
  ),
  driver_opts: honoured(readDriverOptions),
  enable_ipv4: needless('containers have IPv4 addresses'),
  enable_ipv6: noEffect('containers only have IPv4 addresses', isNo),
  external: readExternal,
  internal: field('internal', readFlag),
  ipam: noEffect('addresses come from the range of the mesh'),
  labels: needless('a network only groups services, and has no labels'),
  name: field('name', readText),
};

export const TOP_NETWORKS: Key<ProjectDraft> = honoured((value, draft, scope) => {
  if (!isMap(value, scope, 'a map of networks')) return;
  draft.networks = new Map();
  for (const [name, { value: inner }] of value.entries) {
    const network: NetworkDraft = {};
    readKeys(NETWORK_KEYS, inner, network, withDefinition(scope, name));
    draft.networks.set(name, network);
  }
});
