/** Breaks a small mesh by hand. A check must report that, and nothing before. */
import { expect } from 'vitest';
import {
  type Asked,
  type Call,
  type Check,
  createMemory,
  type Memory,
  type Sent,
  type Wrote,
} from '../../../sim/checks/check.ts';
import { CHECKS } from '../../../sim/checks/index.ts';
import { createMesh, deploy, type Mesh, runFor, serviceSpec } from '../../../sim/mesh/mesh.ts';

export interface Proof {
  /** prepares the mesh without breaking it */
  before?(mesh: Mesh): void;
  /** breaks the mesh */
  doctor?(mesh: Mesh): void;
  sent?(mesh: Mesh): Sent;
  answered?(mesh: Mesh): Partial<Call>;
  wrote?(mesh: Mesh): Wrote;
  asked?(mesh: Mesh): Asked | Asked[];
  /** what the reported line must contain */
  says?: RegExp;
}

/** Three hosts that run three replicas of `web`. */
export function smallMesh(): Mesh {
  const mesh = createMesh({ hosts: 3 });
  runFor(mesh, 4_000);
  deploy(mesh, mesh.hosts[0]!, serviceSpec('web', 3));
  runFor(mesh, 8_000);
  return mesh;
}

export const checkNamed = (name: string): Check => {
  const found = CHECKS.find((check) => check.name === name);
  if (!found) throw new Error(`no check is called ${name}`);
  return found;
};

/**
 * Expects the check to report nothing on the sound mesh, and the fault within half a minute once it is there.
 */
export function prove(name: string, proof: Proof): void {
  const check = checkNamed(name);
  const mesh = smallMesh();
  const memory = createMemory();
  proof.before?.(mesh);
  expect(lookAround(mesh, check, memory)).toEqual([]);
  proof.doctor?.(mesh);
  const found = [
    ...(proof.sent && check.sent ? check.sent(mesh, memory, proof.sent(mesh)) : []),
    ...(proof.answered && check.answered
      ? check.answered(mesh, memory, callOf(mesh, proof.answered(mesh)))
      : []),
    ...(proof.wrote && check.wrote ? check.wrote(mesh, memory, proof.wrote(mesh)) : []),
    ...[proof.asked?.(mesh) ?? []].flat().flatMap((asked) => check.asked?.(mesh, memory, asked) ?? []),
    ...lookAround(mesh, check, memory),
  ];
  expect(found.join('\n')).toMatch(proof.says ?? /./);
}

/**
 * Looks at each host once, as the watcher does, and again after half a minute. Nothing in the mesh moves
 * meanwhile.
 */
function lookAround(mesh: Mesh, check: Check, memory: Memory): string[] {
  const found: string[] = [];
  for (const ms of [0, 1_000, 1_000, 30_000, 1_000, 1_000]) {
    mesh.world.now += ms;
    memory.looks += 1;
    found.push(...check.look(mesh, memory));
  }
  return found;
}

const callOf = (mesh: Mesh, call: Partial<Call>): Call => ({
  host: mesh.hosts[0]!,
  command: { command: 'scale', service: 'web', replicas: 3 },
  result: { ok: true, data: null, kept: { others: 0, of: 0 } },
  metaBefore: { epoch: 1, seq: 0, hlc: 0 },
  diskBefore: '',
  isAlone: true,
  ...call,
});
