/** Proofs that the checks of standby copies can fail. */
import { deploy, type Mesh, runFor } from '../../../sim/mesh/mesh.ts';
import { withStandbys } from '../../../sim/workload/standbys.ts';
import { hostOf } from './edit.ts';
import type { Proof } from './proof.ts';

function deployCopied(mesh: Mesh): void {
  deploy(mesh, hostOf(mesh, 1), withStandbys('db', ['data'], { copies: 1, everyMs: 2_000 }));
  runFor(mesh, 10_000);
}

export const STANDBYS: Record<string, Proof> = {
  'no written data is overwritten or lost': {
    before: deployCopied,
    doctor: ({ hosts }) => {
      for (const { engine } of hosts) engine.writes.delete('data');
    },
    says: /no disk has the last writes of db\.1\.\w+ in data/,
  },
  'standbys are current, and former data is set aside': {
    before: deployCopied,
    doctor: (mesh) => void hostOf(mesh, 1).engine.volumes.set('data-aside-20260301-140500', 0),
    says: /no record tells of data-aside-20260301-140500 on h1/,
  },
};
