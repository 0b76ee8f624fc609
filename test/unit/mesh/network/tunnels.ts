/** A mesh in virtual time whose WireGuard makes a handshake only where a real one would. */

import { parseAddressRange } from '../../../../protocol/base/addresses/range.ts';
import { listProblems } from '../../../../protocol/views/problems/index.ts';
import type { Host } from '../../../../sim/machine/host.ts';
import { reportHandshakes } from '../../../../sim/machine/host-network.ts';
import {
  commandOk,
  createMesh,
  type Mesh,
  type MeshOptions,
  runFor,
  stateOf,
} from '../../../../sim/mesh/mesh.ts';

const range = parseAddressRange('10.208.0.0/16')!;
const STEP_MS = 250;

export interface Tunnels {
  mesh: Mesh;
  /** pairs between which UDP 7949 is blocked, named by `pairName` */
  blocked: Set<string>;
  hasSession(one: Host, other: Host): boolean;
  /** Runs the mesh, and calls `check` after each step. */
  run(ms: number, check?: () => void): void;
}

export const pairName = (one: Host, other: Host): string => [one.name, other.name].sort().join(' ');

export const peerAt = (from: Host, to: Host) =>
  from.net.plan?.peers.find(({ block }) => block === to.net.block);

const isListening = (host: Host, to: Host): boolean =>
  host.hasPower && host.net.wireGuard === 'works' && Boolean(peerAt(host, to)?.encryption?.key);

/** `lacking`: names of the hosts without WireGuard's programs. */
export function tunnelledMesh(options: MeshOptions, lacking: string[] = []): Tunnels {
  const blocked = new Set<string>();
  const hasSession = (one: Host, other: Host): boolean =>
    isListening(one, other) && isListening(other, one) && !blocked.has(pairName(one, other));
  const equip = (host: Host): void => {
    host.net.wireGuard = lacking.includes(host.name) ? null : 'works';
    host.net.hasSession = (block) =>
      mesh.hosts.some((other) => other.net.block === block && hasSession(host, other));
  };
  const mesh: Mesh = createMesh({ ...options, range, equip, tunables: { handshakeGraceMs: 20_000 } });
  function run(ms: number, check?: () => void): void {
    for (let passed = 0; passed < ms; passed += STEP_MS) {
      runFor(mesh, STEP_MS);
      for (const host of mesh.hosts) {
        const up = host.agent && stateOf(host).network.up;
        if (up) reportHandshakes(host, up);
      }
      check?.();
    }
  }
  return { mesh, blocked, hasSession, run };
}

export const setEncryption = (mesh: Mesh, isOn: boolean) =>
  commandOk(mesh, mesh.hosts[0]!, {
    command: 'putObject',
    type: 'encryption',
    name: 'overlay',
    value: { isOn },
  });

export const problemsOf = (host: Host): string[] =>
  listProblems(stateOf(host))
    .map(({ kind, subject }) => `${kind} ${subject.name}`)
    .sort();
