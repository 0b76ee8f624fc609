/** A mesh with an admin's stacks `shop` and `bank`, and a deployer of `shop` and `pr-*`. */

import type { User } from '../../../protocol/base/contract/rights.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import type { Command } from '../../../protocol/base/input.ts';
import { copyState } from '../../../protocol/control/commands/copy-state.ts';
import { executeCommand } from '../../../protocol/control/commands/execute.ts';
import { isFailure } from '../../../protocol/model/services/find.ts';
import { volumesToFind } from '../../../protocol/model/volumes/search.ts';
import { command, type MeshOptions, runFor, runUntilTrue, stateOf } from '../../../sim/mesh/mesh.ts';
import { told } from './findings.ts';
import { releaseMesh } from './releases.ts';
import { hostOf } from './scenario.ts';

export const CI: User = {
  ...{ name: 'ci', role: 'deploy', stacks: ['shop', 'pr-*'] },
  ...{ domains: ['*.preview.test'], access: null, mounts: [] },
};

export const spec = (Name: string, container: object = {}, rest: object = {}): ServiceSpec => ({
  Name,
  TaskTemplate: { ContainerSpec: { Image: 'web:1', ...container } },
  ...rest,
});
export const volume = (Source: string, more = {}) => ({
  Type: 'volume',
  Source,
  Target: `/${Source}`,
  ...more,
});
export const bind = (Source: string, more = {}) => ({ Type: 'bind', Source, Target: '/in', ...more });
export const secret = (SecretName: string) => ({ Secrets: [{ SecretName, File: { Name: SecretName } }] });
export const content = (name: string, text = 'one') =>
  ({ kind: 'secret', name, bytes: Uint8Array.from(Buffer.from(text)), isFolder: false }) as const;
export const PRIVILEGED = { Labels: { 'shoal.privileged': 'true' } };

export const deploying = (stack: string | null, services: ServiceSpec[], more = {}): Command => ({
  ...{ command: 'deploy', stack, services },
  ...more,
});

export function usersMesh(hosts = 3, options: Partial<MeshOptions> = {}) {
  const mesh = releaseMesh(hosts, options);
  const state = (index = 1) => stateOf(hostOf(mesh, index));
  /** Adds the answer of hosts that have none of the new volumes. */
  const searched = (what: Command, index = 1): Command => {
    const found = Object.fromEntries(volumesToFind(state(index), what).map((name) => [name, []]));
    return what.command === 'deploy' ? { volumes: { found, silent: [] }, ...what } : what;
  };
  return {
    mesh,
    state,
    held: (name: string, index = 1) => [...state(index).services.values()].find((one) => one.name === name),
    /** Gives a command, and returns its refusal or ''. */
    tell(what: Command, user?: User, index = 1): string {
      const answer = command(mesh, hostOf(mesh, index), { ...searched(what, index), user });
      runUntilTrue(mesh, 5_000, () => answer.result !== null);
      runFor(mesh, 2_000);
      return answer.result?.ok ? '' : told(answer.result) || 'no answer';
    },
    /** The same on a copy of the state. */
    tried(what: Command, user = CI): string {
      const result = executeCommand(copyState(state()), { ...searched(what), user } as never);
      return isFailure(result) ? result.message : '';
    },
  };
}
