/** Asks the core whether a host may connect, and keeps the passes that members have given this host (rule T10). */
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import type { HostId } from '../../../protocol/identity.ts';
import { canJudge, INVITE_REFUSED, refuseStranger } from '../../../protocol/invites/judge.ts';
import { MOST_PASSES, PASS_BYTES, signPass } from '../../../protocol/invites/pass.ts';
import { type Use, usesIn } from '../../../protocol/invites/uses.ts';
import type { State } from '../../../protocol/state.ts';
import { writePrivateFile } from '../../base/keys/keys.ts';
import { textOf } from '../../base/system/error-text.ts';
import type { Log } from '../../base/system/log.ts';
import type { Gate } from '../../drivers/mesh/admission.ts';
import { standingOf } from '../../drivers/mesh/gate.ts';
import type { Loop } from '../../loop/loop.ts';

/** A host that was let in keeps its use of the invite for this time, even if its connection ends before its certificate is stored. */
const RESERVED_MS = 30_000;

const keptShape = z.object({ host: z.string(), passes: z.array(z.string()).max(MOST_PASSES) });

const pathOf = (dataDir: string): string => join(dataDir, 'passes.json');

export const forgetPasses = (dataDir: string): void => rmSync(pathOf(dataDir), { force: true });

/** A missing or damaged file counts as none: each new connection brings a pass again. */
function readPasses(dataDir: string, self: HostId): Buffer[] {
  try {
    const { host, passes } = keptShape.parse(JSON.parse(readFileSync(pathOf(dataDir), 'utf8')));
    const all = host === self ? passes.map((pass) => Buffer.from(pass, 'base64url')) : [];
    return all.filter(({ length }) => length === PASS_BYTES);
  } catch {
    return [];
  }
}

export function openGate(dataDir: string, self: HostId, core: { read: Loop['read'] | null }, log: Log): Gate {
  const passes = readPasses(dataDir, self);
  /** Two hosts may shake hands before the certificate of either is stored. */
  const admitted = new Map<HostId, { uses: Use[]; until: number }>();

  const admit = (
    state: State,
    ...[host, chain, shown]: Parameters<Gate['admit']>
  ): ReturnType<Gate['admit']> => {
    const standing = standingOf(state, chain);
    // A removed host is let in whatever its invite, or it would never learn of its removal. It gets no pass.
    if (standing === 'removed') return {};
    if (standing === 'void')
      return { refused: `${INVITE_REFUSED}comes from a host that was removed: ask a member for a new one` };
    const { members, peers } = state.gossip;
    for (const [other, { until }] of admitted)
      if (members.has(other) || (!peers.has(other) && performance.now() > until)) admitted.delete(other);
    const evidence = { passes: shown, admitted: [...admitted.values()].flatMap(({ uses }) => uses) };
    const refused = refuseStranger(state, chain, Date.now(), evidence);
    if (refused !== null) return { refused };
    if (members.has(host)) return { pass: signPass(state, host) };
    if (!canJudge(state)) return {};
    admitted.set(host, { uses: usesIn(chain, state.crypto.hash), until: performance.now() + RESERVED_MS });
    return { pass: signPass(state, host) };
  };

  return {
    passes,
    admit: (...asked) =>
      core.read?.((state) => admit(state, ...asked)) ?? { refused: 'this agent is starting' },
    keep(pass) {
      if (passes.length >= MOST_PASSES || passes.some((held) => held.equals(pass))) return;
      passes.push(Buffer.from(pass));
      const kept = { host: self, passes: passes.map((held) => held.toString('base64url')) };
      try {
        writePrivateFile(pathOf(dataDir), `${JSON.stringify(kept)}\n`);
      } catch (error) {
        log('warn', `hosts that are away now may refuse this host until they hear of it: ${textOf(error)}`);
      }
    },
  };
}
