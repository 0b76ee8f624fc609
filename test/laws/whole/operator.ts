/** Gives commands to a simulated mesh and waits for them, as the command line does. */

import { parseAddressRange } from '../../../protocol/base/addresses/range.ts';
import { DEFAULT_TUNABLES } from '../../../protocol/base/config.ts';
import type { DeployResult } from '../../../protocol/base/contract/results.ts';
import type { CommandResult } from '../../../protocol/base/effect.ts';
import {
  ENCRYPTED_NETWORKS_LABEL,
  HOST_SITE_LABEL,
  SHARED_FOLDERS_LABEL,
  STACK_SITE_LABEL,
} from '../../../protocol/base/formats/labels.ts';
import type { Command } from '../../../protocol/base/input.ts';
import { pairSpecsWithResults, type ServiceProgress } from '../../../protocol/base/wait/standing.ts';
import { createDeployWait } from '../../../protocol/base/wait/waiting.ts';
import { domainRuleType } from '../../../protocol/model/objects/types/access.ts';
import type { Host } from '../../../sim/machine/host.ts';
import {
  command,
  commandOk,
  createMesh,
  type Mesh,
  runFor,
  runUntilTrue,
  stateOf,
} from '../../../sim/mesh/mesh.ts';
import { withFindings } from '../../../sim/workload/search.ts';
import { lookAt } from '../../unit/mesh/deploy-and-wait.ts';
import { STAFF } from '../../unit/mesh/network/route-changes.ts';
import { content } from '../../unit/mesh/users.ts';
import { FOLDER, SITE } from './edits.ts';
import { imageModel, PRIVATE_NAME, STACK, type StackFile, specsOf } from './files.ts';

export const LOOK_EVERY_MS = 500;
const MAX_DEPLOY_MS = 600_000;
const ENCRYPT: Command = { command: 'putObject', type: 'encryption', name: 'overlay', value: { isOn: true } };
const ATTACH: Command = {
  command: 'putObject',
  type: domainRuleType.type,
  name: PRIVATE_NAME,
  value: { rule: 'staff', except: [] },
};

/** Makes a mesh with the overlay network, and with all that these files need of it. */
export function meshFor(files: readonly StackFile[], hosts: number, seed: number): Mesh {
  const hasLabel = (key: string): boolean => files.some(({ labels }) => key in labels);
  const mesh = createMesh({
    hosts,
    seed,
    range: parseAddressRange('10.208.0.0/12')!,
    image: imageModel,
    tunables: { firstTaskMs: DEFAULT_TUNABLES.firstTaskMs, laterTaskMs: DEFAULT_TUNABLES.laterTaskMs },
    ...(hasLabel(STACK_SITE_LABEL) && { labels: () => ({ [HOST_SITE_LABEL]: SITE }) }),
    equip: ({ net, engine }) => {
      if (hasLabel(SHARED_FOLDERS_LABEL)) engine.volumes.set(FOLDER, 0);
      if (hasLabel(ENCRYPTED_NETWORKS_LABEL)) net.wireGuard = 'works';
    },
  });
  runFor(mesh, 5_000);
  commandOk(mesh, mesh.hosts[0]!, STAFF);
  commandOk(mesh, mesh.hosts[0]!, ATTACH);
  if (hasLabel(ENCRYPTED_NETWORKS_LABEL)) {
    commandOk(mesh, mesh.hosts[0]!, ENCRYPT);
    runFor(mesh, 10_000);
  }
  return mesh;
}

export function ask(mesh: Mesh, host: Host, what: Command): CommandResult {
  const answer = command(mesh, host, withFindings(mesh, host, what));
  runUntilTrue(
    mesh,
    30_000,
    () => answer.result !== null,
    () => `no answer to ${what.command}`,
  );
  return answer.result!;
}

/** Throws an error if the agent refuses. */
export function order(mesh: Mesh, host: Host, what: Command): unknown {
  const result = ask(mesh, host, what);
  if (!result.ok) throw new Error(`${what.command} is refused: ${result.failure.message}`);
  return result.data;
}

export interface Ended {
  /** the command has ended with 0 */
  isGood: boolean;
  standings: ServiceProgress[];
}

/** Plays `shoal deploy --prune`. `pass` lets time pass between two looks. The command ends with its agent. */
export function deployFile(mesh: Mesh, host: Host, file: StackFile, pass: (ms: number) => void): Ended {
  const { agent } = host;
  const services = specsOf(file);
  const files = [content('s_password', file.password)];
  const deploy: Command = { command: 'deploy', stack: STACK, services, files, prune: true, confirm: 'all' };
  const results = order(mesh, host, deploy) as DeployResult[];
  const judge = createDeployWait(pairSpecsWithResults(services, results), {});
  const endAt = mesh.world.now + MAX_DEPLOY_MS;
  for (; host.agent === agent; pass(LOOK_EVERY_MS)) {
    const { standings, isOver } = judge(mesh.world.now, lookAt(stateOf(host)));
    if (mesh.world.now > endAt)
      throw new Error(
        `the deploy never ends: ${JSON.stringify(standings.map(({ name, progress }) => [name, progress]))}`,
      );
    if (!isOver) continue;
    return { isGood: standings.every(({ isDone }) => isDone), standings };
  }
  return { isGood: false, standings: [] };
}

/** Returns the rollback that the outcome of a service advises, as a command. */
export function advisedRollback(host: Host, service: string): Command | null {
  const advice = lookAt(stateOf(host)).services.find(({ name }) => name === service)?.outcome?.rollback;
  if (!advice) return null;
  if (advice.type === 'stack') return { command: 'rollbackStack', stack: advice.name, force: true };
  return {
    command: 'rollback',
    service: advice.name,
    ...(advice.to !== undefined && { to: advice.to }),
  };
}
