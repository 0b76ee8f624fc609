/**
 * Tries a deploy on a mesh of one host that exists only in memory, so that the core's own checks run without
 * an agent. That mesh gets a stand-in for everything that the file expects of a real one. The command line
 * runs this for `shoal deploy --check`.
 */

import { createCoreState, step } from '../../protocol/agent.ts';
import { findFreeRange } from '../../protocol/base/addresses/range.ts';
import { defaultCoreConfig } from '../../protocol/base/config.ts';
import type { Failure } from '../../protocol/base/contract/errors.ts';
import type { FileInput } from '../../protocol/base/contract/files.ts';
import type { FindingKind } from '../../protocol/base/contract/findings.ts';
import type { DeployResult } from '../../protocol/base/contract/results.ts';
import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import { accessRuleOf } from '../../protocol/base/formats/access.ts';
import { ENCRYPTED_NETWORKS_LABEL, STACK_SITE_LABEL } from '../../protocol/base/formats/labels.ts';
import type { DeployCommand } from '../../protocol/base/input.ts';
import type { State } from '../../protocol/base/state.ts';
import { copyState } from '../../protocol/control/commands/copy-state.ts';
import { executeCommand } from '../../protocol/control/commands/execute.ts';
import { fileKey } from '../../protocol/control/commands/objects/new-files.ts';
import { createStartNonce } from '../../protocol/membership/verdict/duplicate-key.ts';
import { fileUses } from '../../protocol/model/files/uses.ts';
import {
  attachmentsOf,
  hasOnlyInternalNetworks,
  withAttachments,
} from '../../protocol/model/services/attachments.ts';
import { backupSecretsOf } from '../../protocol/model/services/backups.ts';
import { routesOf } from '../../protocol/model/services/routes.ts';
import { externalVolumesToFind } from '../../protocol/model/volumes/search.ts';
import { encryptedNetworks } from '../../protocol/network/overlay/needs-encryption.ts';
import { encodeChain } from '../../protocol/rows/trust/certificate.ts';
import { tagsToResolve } from '../../protocol/views/queries/tags.ts';
import { ApiError } from '../base/api-error.ts';
import { createFounderIdentity } from '../base/keys/membership-files.ts';
import { createNodeCrypto } from '../base/keys/node-crypto.ts';
import { createSealing } from '../base/keys/sealing.ts';
import { calendar } from '../base/system/calendar.ts';
import { decodeFileInput } from './inputs/file-input.ts';
import { orFail } from './inputs/or-fail.ts';

interface Checked {
  notes: string[];
  /** what the file expects of a mesh, such as `external secret token` */
  assumed: string[];
}

const IN_REGISTRY = { digest: `sha256:${'0'.repeat(64)}` };
/** A rule with only addresses suits every service. */
const ANY_RULE = { allow: ['192.0.2.1'], users: [], ask: null, headers: [] };

function emptyMesh(): State {
  const wall = Date.now();
  const { host, mesh, chain, signing, sealing } = createFounderIdentity(wall);
  const identity = { self: host, mesh, role: 'operator' as const, chain: encodeChain(chain) };
  const nonce = createStartNonce(wall, 1);
  const facts = { name: 'host', address: '192.0.2.1', port: 1, labels: {}, boot: '1', version: '0', nonce };
  const network = { path: 'vxlan' as const, range: findFreeRange([])!, taken: [], mtu: 1450 };
  const restored = { identity, facts, rows: [], meta: { epoch: 1, seq: 0, hlc: 0 }, seed: 1 };
  const crypto = { ...createNodeCrypto(signing.seed), ...createSealing(sealing.seed) };
  const state = createCoreState({ ...defaultCoreConfig(), network }, restored, crypto, calendar);
  step(state, { kind: 'start', now: 0, wall });
  return state;
}

/** Stores the external secrets, configs and access rules of a deploy, and names them. */
function storeStandIns(state: State, { services, files = [] }: DeployCommand): string[] {
  const ofBackups = services.flatMap(backupSecretsOf).map((name) => ({ kind: 'secret' as const, name }));
  const own = new Set(files.map(fileKey));
  const external = [...services.flatMap(fileUses), ...ofBackups].filter((use) => !own.has(fileKey(use)));
  for (const { kind, name } of external) {
    const file = { kind, name, bytes: Uint8Array.of(1), isFolder: false };
    orFail(executeCommand(state, { command: 'setFile', file, stack: null }));
  }
  const rules = services.flatMap((spec) => accessRuleOf(spec)?.rule ?? []);
  for (const name of rules)
    orFail(executeCommand(state, { command: 'putObject', type: 'access-rule', name, value: ANY_RULE }));
  return [
    ...external.map((use) => `external ${fileKey(use)}`),
    ...rules.map((name) => `access rule ${name}`),
  ];
}

/** The mesh in memory has no overlay network, encryption or sites. */
function forOneHost(spec: ServiceSpec): ServiceSpec {
  const { [ENCRYPTED_NETWORKS_LABEL]: _encrypted, [STACK_SITE_LABEL]: _site, ...Labels } = spec.Labels ?? {};
  if (!hasOnlyInternalNetworks(spec)) return { ...spec, Labels };
  const open = attachmentsOf(spec).map((one) => ({ ...one, isInternal: false }));
  return withAttachments({ ...spec, Labels }, open);
}

/** The notes that hold on every mesh. The others would speak of the stand-ins. */
const OF_EVERY_MESH: FindingKind[] = [
  'unknown-setting',
  'socket-access',
  'unlikely-port',
  'ignored-protection',
  'open-port',
];

function tryDeploy(state: State, deploy: DeployCommand): Checked {
  const { services } = deploy;
  const stored = storeStandIns(state, deploy);
  const tags = Object.fromEntries(tagsToResolve(state, deploy).map(({ image }) => [image, IN_REGISTRY]));
  const wanted = { ...deploy, services: services.map(forOneHost), tags };
  // Only a plan lists all refusals, and only the deploy itself fails for want of consent.
  orFail(executeCommand(copyState(state), { ...wanted, isPlan: true }));
  const tried = executeCommand(copyState(state), wanted);
  const findings = (orFail(tried) as DeployResult[]).flatMap((result) => result.findings ?? []);
  const notes = findings.filter(({ kind }) => OF_EVERY_MESH.includes(kind)).map(({ text }) => text);
  const assumed = [
    ...services.flatMap(routesOf).map(({ name }) => `domain ${name}`),
    ...stored,
    ...externalVolumesToFind(state, deploy).map((name) => `external volume ${name}`),
    ...services.flatMap(encryptedNetworks).map((name) => `encryption of ${name}`),
    ...services.flatMap(({ Labels }) => Labels?.[STACK_SITE_LABEL] ?? []).map((name) => `site ${name}`),
  ];
  return { notes, assumed: [...new Set(assumed)] };
}

export function checkDeployOffline(
  stack: string,
  services: ServiceSpec[],
  files: FileInput[],
): Checked | Failure {
  try {
    return tryDeploy(emptyMesh(), { command: 'deploy', stack, services, files: files.map(decodeFileInput) });
  } catch (error) {
    if (error instanceof ApiError) return error.failure;
    throw error;
  }
}
