/** Breaks a mesh with a scheduled job or a target of alerts by hand. */
import { bodyByOrigin } from '../../../protocol/rows/records/table.ts';
import { writeRow } from '../../../protocol/rows/records/write.ts';
import { cutPower, type Host } from '../../../sim/machine/host.ts';
import { commandOk, deploy, type Mesh, runFor, stateOf } from '../../../sim/mesh/mesh.ts';
import { jobSpec } from '../../../sim/workload/schedule.ts';
import { hostOf } from './edit.ts';
import type { Proof } from './proof.ts';

/** Lets h1 run a job once, which ends at its timeout. */
function runOnce(mesh: Mesh): void {
  const TaskTemplate = { ContainerSpec: { Image: '' }, Placement: { Constraints: ['node.hostname==h1'] } };
  deploy(mesh, hostOf(mesh, 1), jobSpec('0 * * * * *', 'job:1', { timeout: 1, TaskTemplate }));
  runFor(mesh, 16_000);
}

const containerOf = ({ engine }: Host) =>
  [...engine.containers.values()].find(({ plan }) => plan.image === 'job:1')!.plan;

export const SCHEDULES: Record<string, Proof> = {
  'a scheduled task begins once on each side, and never beside its last run': {
    before: runOnce,
    asked: (mesh) => ({
      host: hostOf(mesh, 2),
      state: stateOf(hostOf(mesh, 2)),
      op: { op: 'start', container: containerOf(hostOf(mesh, 1)) },
    }),
    says: /h2 begins the run .* whose end it knows/,
  },
  'the last tick of a scheduled job has run': {
    before: runOnce,
    doctor: (mesh) => {
      const state = stateOf(hostOf(mesh, 1));
      const { id } = [...state.services.values()].find(({ schedule }) => schedule)!;
      const own = bodyByOrigin(state.table, 'rollout', id, 'update', state.self)!;
      writeRow(state, 'rollout', id, 'update', { ...own, runs: [] });
    },
    says: /has not run at/,
  },
  'one host has each duty, and targets know of failed hosts': {
    before: (mesh) => {
      const value = { kind: 'webhook', url: 'https://ops.test/' };
      commandOk(mesh, hostOf(mesh, 1), { command: 'putObject', type: 'target', name: 'ops', value });
      runFor(mesh, 6_000);
      cutPower(hostOf(mesh, 3));
      runFor(mesh, 20_000);
    },
    doctor: (mesh) => void mesh.world.outside.received.splice(0),
    says: /h3/,
  },
};
