/**
 * Asks the core whether a host may connect, and keeps the admissions that members have given this host
 * (rule T10).
 */
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import type { HostId, SocketAddress } from '../../../protocol/base/identity.ts';
import type { State } from '../../../protocol/base/state.ts';
import {
  ADMISSION_BYTES,
  MAX_ADMISSIONS,
  signAdmission,
} from '../../../protocol/control/invites/admission.ts';
import {
  canCheckInvite,
  INVITE_REFUSAL_PREFIX,
  whyNotAdmitted,
} from '../../../protocol/control/invites/judge.ts';
import { type InviteUse, inviteUsesIn } from '../../../protocol/control/invites/uses.ts';
import { writePrivateFile } from '../../base/keys/keys.ts';
import { errorText } from '../../base/system/error-text.ts';
import type { Log } from '../../base/system/log.ts';
import { membershipOfChain } from '../../drivers/mesh/standing.ts';
import type { AdmissionPolicy } from '../../drivers/mesh/welcome.ts';
import type { Loop } from '../../loop/loop.ts';

/**
 * A host that was let in keeps its use of the invite for this time, even if its connection ends before its
 * certificate is stored.
 */
const RESERVED_MS = 30_000;

const keptShape = z.object({ host: z.string(), passes: z.array(z.string()).max(MAX_ADMISSIONS) });

const pathOf = (dataDir: string): string => join(dataDir, 'passes.json');

export const forgetAdmissions = (dataDir: string): void => rmSync(pathOf(dataDir), { force: true });

/** A missing or damaged file counts as none: each new connection brings an admission again. */
function readAdmissions(dataDir: string, self: HostId): Buffer[] {
  try {
    const { host, passes: admissions } = keptShape.parse(JSON.parse(readFileSync(pathOf(dataDir), 'utf8')));
    const all = host === self ? admissions.map((admission) => Buffer.from(admission, 'base64url')) : [];
    return all.filter(({ length }) => length === ADMISSION_BYTES);
  } catch {
    return [];
  }
}

/** `isNamed`: true if the address comes from an invite or a seed, and not from a stranger's announcement. */
export function openAdmissionPolicy(
  dataDir: string,
  self: HostId,
  core: { read: Loop['read'] | null },
  log: Log,
  isNamed: (dialled: SocketAddress) => boolean = () => false,
): AdmissionPolicy {
  const admissions = readAdmissions(dataDir, self);
  /** Two hosts may shake hands before the certificate of either is stored. */
  const admitted = new Map<HostId, { uses: InviteUse[]; until: number }>();

  const admit = (
    state: State,
    ...[host, chain, shown, level, dialled]: Parameters<AdmissionPolicy['admit']>
  ): ReturnType<AdmissionPolicy['admit']> => {
    const standing = membershipOfChain(state, chain);
    // A removed host is let in whatever its invite, or it would never learn of its removal. It gets no
    // admission.
    if (standing === 'removed') return {};
    if (standing === 'void')
      return {
        refused: `${INVITE_REFUSAL_PREFIX}comes from a host that was removed: create a new one with \`shoal invite\``,
      };
    const { members, peers } = state.gossip;
    for (const [other, { until }] of admitted)
      if (members.has(other) || (!peers.has(other) && performance.now() > until)) admitted.delete(other);
    const evidence = {
      admissions: shown,
      level,
      isNamed: dialled !== undefined && isNamed(dialled),
      admitted: [...admitted.values()].flatMap(({ uses }) => uses),
    };
    const refused = whyNotAdmitted(state, chain, Date.now(), evidence);
    if (refused !== null) return { refused };
    if (members.has(host)) return { admission: signAdmission(state, host) };
    if (!canCheckInvite(state, chain)) return {};
    admitted.set(host, {
      uses: inviteUsesIn(chain, state.crypto.hash),
      until: performance.now() + RESERVED_MS,
    });
    return { admission: signAdmission(state, host) };
  };

  return {
    admissions,
    admit: (...asked) =>
      core.read?.((state) => admit(state, ...asked)) ?? { refused: 'this agent is starting' },
    keep(admission) {
      if (admissions.length >= MAX_ADMISSIONS || admissions.some((held) => held.equals(admission))) return;
      admissions.push(Buffer.from(admission));
      const kept = { host: self, passes: admissions.map((held) => held.toString('base64url')) };
      try {
        writePrivateFile(pathOf(dataDir), `${JSON.stringify(kept)}\n`);
      } catch (error) {
        log(
          'warn',
          `hosts that are offline now may refuse this host until they learn that it has joined: ${errorText(error)}`,
        );
      }
    },
  };
}
