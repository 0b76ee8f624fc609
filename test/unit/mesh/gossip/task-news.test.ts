/** How the news of started tasks travels (rule R10). */

import { describe, expect, it } from 'vitest';
import { CLAIM_PHASE } from '../../../../protocol/rows/records/claim.ts';
import { commandOk, type Mesh, runFor, runUntilTrue, serviceSpec } from '../../../../sim/mesh/mesh.ts';
import { cutBothWays } from '../../../../sim/network/paths.ts';
import { claimsOf, hostOf, readyMesh } from '../scenario.ts';

const ON_H1 = serviceSpec('web', 1);
ON_H1.TaskTemplate.Placement = { Constraints: ['node.hostname == h1'] };

const knowsRun = (mesh: Mesh, index: number, run: number) => (): boolean =>
  claimsOf(hostOf(mesh, index)).some((claim) => claim.run === run);

/** Deploys a task on h1, and runs until all hosts know that it is being started. */
function starting(mesh: Mesh): void {
  // The verdict on the deploy comes only after this period.
  commandOk(mesh, hostOf(mesh, 1), { command: 'deploy', stack: null, services: [ON_H1], monitorMs: 60_000 });
  runUntilTrue(mesh, 1_000, knowsRun(mesh, 2, CLAIM_PHASE.started));
}

describe('that a task is healthy', () => {
  it('is sent once to each host if all hear each other', () => {
    const mesh = readyMesh(5);
    starting(mesh);
    const before = mesh.net.sent.get('rows') ?? 0;
    runFor(mesh, 2_000);
    expect(mesh.net.sent.get('rows')).toBe(before + 4);
    for (const index of [2, 3, 4, 5]) expect(knowsRun(mesh, index, CLAIM_PHASE.healthy)()).toBe(true);
  });

  it('is passed on at once to a host that only others reach', () => {
    const mesh = readyMesh(5);
    cutBothWays(mesh.net.paths, hostOf(mesh, 1).id, hostOf(mesh, 2).id);
    runFor(mesh, 2_500);
    starting(mesh);
    runUntilTrue(mesh, 2_000, knowsRun(mesh, 1, CLAIM_PHASE.healthy));
    runUntilTrue(mesh, 100, knowsRun(mesh, 2, CLAIM_PHASE.healthy));
  });

  it('comes by repair if a link has just been cut', () => {
    const mesh = readyMesh(5);
    starting(mesh);
    cutBothWays(mesh.net.paths, hostOf(mesh, 1).id, hostOf(mesh, 2).id);
    runUntilTrue(mesh, 2_000, knowsRun(mesh, 3, CLAIM_PHASE.healthy));
    expect(knowsRun(mesh, 2, CLAIM_PHASE.healthy)()).toBe(false);
    runUntilTrue(mesh, 3_000, knowsRun(mesh, 2, CLAIM_PHASE.healthy));
  });
});
