// An operator opens the protected domain for a moment, and protects it again.
import { setTimeout as pause } from 'node:timers/promises';
import { ADMIN, BELOW_ADMIN } from '../history.ts';
import type { Operator } from '../operator.ts';
import { runs, type Step } from '../step.ts';

export async function protectAdmin({ shoal }: Operator) {
  const ruled = await shoal('access set office --allow 192.0.2.0/24 --domain *.admin.test');
  // A fault may have kept the rule from the wildcard.
  const routes = ruled?.code === 0 ? [ADMIN, ...BELOW_ADMIN] : [ADMIN];
  return shoal(`expose --detach staging_app ${routes.join(' ')} --access office`, {
    claims: { lock: 'yes' },
  });
}

export default {
  by: 'operator',
  on: 'mesh',
  may: (turn) => runs(turn, 'staging'),
  async play(turn) {
    await turn.shoal('expose staging_app --access public', { claims: { lock: 'no' } });
    await pause(turn.pick([0, 3_000, 10_000]));
    return protectAdmin(turn);
  },
} satisfies Step;
