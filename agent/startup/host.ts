/** Starts this host's agent, and makes it a member of a mesh or ends its membership. */

import { existsSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { JoinResult } from '../../protocol/base/contract/api.ts';
import { failure } from '../../protocol/base/failures/errors.ts';
import { inviteFromCertificate } from '../../protocol/control/invites/uses.ts';
import { isBehindNat } from '../../protocol/membership/verdict/behind-nat.ts';
import { meshLevel } from '../../protocol/membership/verdict/level.ts';
import { hostState, knownHosts } from '../../protocol/membership/verdict/view.ts';
import { awaitsFirstHandshake } from '../../protocol/model/leases.ts';
import { decodeInvite } from '../../protocol/rows/trust/invite.ts';
import { lastInviteRotation } from '../../protocol/views/swarm/rotation.ts';
import { ApiError } from '../base/api-error.ts';
import {
  hasIdentity,
  type Identity,
  identityPath,
  loadIdentity,
  readIdentityFiles,
} from '../base/keys/keys.ts';
import { initMesh, joinMesh, makeInvite } from '../base/keys/membership-files.ts';
import { createNodeCrypto, sha256 } from '../base/keys/node-crypto.ts';
import type { Settings } from '../base/settings.ts';
import { deleteAgentRunRecord } from '../base/system/last-run.ts';
import { assertCanListen } from '../base/system/listen.ts';
import type { Log } from '../base/system/log.ts';
import { BUILD_COMMIT, VERSION } from '../base/system/version.ts';
import { LINK_LOCAL_DNS, removeLinkLocalDns } from '../drivers/dns/link-local.ts';
import { relaySocketPaths } from '../drivers/engine/docker/mesh-socket/paths.ts';
import { removeOverlayLeftovers } from '../drivers/network/open.ts';
import { deleteUsageHistory } from '../features/history/open.ts';
import { resetAdvertisedAddress } from '../features/joining/advertised.ts';
import { encryptNewMesh, waitForTunnels } from '../features/joining/encryption.ts';
import { keepPendingIdentity } from '../features/joining/invite-file.ts';
import { addressesForInvite } from '../features/joining/invited.ts';
import { performJoin, withdrawJoin } from '../features/joining/join.ts';
import { forgetAdmissions } from '../features/joining/let-in.ts';
import { InviteRefused } from '../features/joining/meet.ts';
import { resetSite } from '../features/joining/site.ts';
import { AutoJoiner } from '../features/joining/unattended.ts';
import { deleteEventFiles } from '../loop/events.ts';
import { stopOwnContainers } from '../loop/retire.ts';
import type { AgentHost, InitOrJoinOptions } from '../serve/requests/host.ts';
import { startMember } from './member.ts';
import type { RunningMember } from './parts.ts';

const INVITE_MS = 24 * 60 * 60_000;
const BUSY = 'this host is joining or leaving a mesh: try again in a few seconds';
/** Time for the leave record to reach the neighbours before the links close. */
const FAREWELL_MS = 500;
/**
 * Timeout for neighbours to confirm the last record of a stopping agent. That normally takes milliseconds,
 * but the store may hang.
 */
const GOODBYE_MS = 1_000;

export async function startHostAgent(settings: Settings, log: Log): Promise<AgentHost<RunningMember>> {
  let member: RunningMember | null = null;
  /** true while the host joins or leaves: no other change of membership may begin then */
  let changing = true;
  /** why this host is no longer a member, for the API */
  let notice: string | null = null;
  const unattended = settings.inviteFile ? new AutoJoiner(settings.inviteFile, settings.dataDir, log) : null;
  const quit = (why: string, keepsContainers: boolean): void => {
    notice = why;
    unattended?.stayOut(member?.identity);
    // Wait until the core's last record has been sent.
    setTimeout(() => void stepAside(keepsContainers), FAREWELL_MS);
  };

  /**
   * Gives up the membership because another live host has this host's key, or operators removed this host.
   * Its identity and store are set aside.
   */
  async function stepAside(keepsContainers: boolean): Promise<void> {
    // The host is still joining: try again shortly.
    if (changing) return void setTimeout(() => void stepAside(keepsContainers), FAREWELL_MS);
    if (!member) return;
    const leaving = member;
    changing = true;
    member = null;
    try {
      if (!keepsContainers) {
        await stopOwnContainers(leaving, log);
        await takeNetworkAway(leaving, log);
      }
      await leaving.close();
      setIdentityAside(settings.dataDir);
      setStoreAside(settings.dataDir, log);
    } finally {
      changing = false;
    }
  }

  if (hasIdentity(settings.dataDir))
    member = await startMember(settings, loadIdentity(settings.dataDir), log, quit);
  // Check the ports now, so that the operator learns of a conflict at the start and not at `join`.
  else await assertCanListen(settings.listen);
  member?.work();
  changing = false;

  /** Makes this host a member. Refuses while another change of membership is under way. */
  async function become(
    make: () => { identity: Identity; addresses: string[] },
    options: InitOrJoinOptions,
  ): Promise<JoinResult> {
    if (changing) throw new ApiError('ALREADY_A_MEMBER', BUSY);
    if (member) {
      throw new ApiError(
        'ALREADY_A_MEMBER',
        'this host is already a member of a mesh: run `shoal leave` first',
      );
    }
    changing = true;
    try {
      setStoreAside(settings.dataDir, log);
      deleteAgentRunRecord(settings.dataDir);
      const { identity, addresses } = make();
      const entered = await enter(identity, addresses, options);
      return { mesh: identity.mesh, host: settings.name, id: identity.host, ...entered };
    } finally {
      changing = false;
    }
  }

  /** Starts the member and connects to other hosts. A join that fails leaves no identity behind. */
  async function enter(
    identity: Identity,
    addresses: string[],
    { publicAddress, force = false, encrypt, range, site }: InitOrJoinOptions,
  ): Promise<Pick<JoinResult, 'address' | 'notes' | 'isBehindNat' | 'awaitsHandshake'>> {
    let started: RunningMember | undefined;
    let notes: string[] = [];
    try {
      resetAdvertisedAddress(settings.dataDir, publicAddress);
      resetSite(settings.dataDir, site);
      started = await startMember(
        { ...settings, networkRange: range ?? settings.networkRange },
        identity,
        log,
        quit,
      );
      notice = null;
      if (addresses.length > 0) notes = await performJoin(started, addresses, settings, force);
      else await encryptNewMesh(started, encrypt);
      started.work();
    } catch (error) {
      if (started) await withdrawJoin(started, addresses);
      if (started) await takeNetworkAway(started, log);
      await started?.close();
      await takeNamesAway(settings);
      forget(settings.dataDir);
      const why = error instanceof Error ? error.message : String(error);
      if (addresses.length === 0) throw new ApiError('INTERNAL', `no mesh was created: ${why}`);
      const kind = error instanceof InviteRefused ? 'invite-refused' : undefined;
      throw new ApiError('UNREACHABLE', `not joined: ${why}`, kind);
    }
    member = started;
    await firstLook(started, addresses.length > 0);
    notes.push(...(await waitForTunnels(started)));
    return {
      address: started.address.now(),
      notes,
      isBehindNat: started.loop.read(isBehindNat) || undefined,
      awaitsHandshake: started.loop.read((state) => awaitsFirstHandshake(state, state.self)) || undefined,
    };
  }

  async function end(leaving: RunningMember, keep: boolean): Promise<void> {
    if (!keep) await stopOwnContainers(leaving, log);
    // Deleting the socket that containers mount ends the process that keeps it open.
    for (const isReadOnly of keep ? [] : [false, true])
      rmSync(relaySocketPaths(settings.socket, isReadOnly).mounted, { force: true });
    await new Promise((resolve) => setTimeout(resolve, FAREWELL_MS));
    member = null;
    await takeNetworkAway(leaving, log);
    await leaving.close();
    forget(settings.dataDir);
  }

  const stopJoining = unattended?.start({
    isFree: () => !member && !changing,
    join: (invite) => {
      notice = null;
      return become(() => {
        const { identity, addresses } = joinMesh(settings.dataDir, invite, Date.now());
        return { identity: keepPendingIdentity(settings.dataDir, identity), addresses };
      }, {});
    },
  });

  return {
    name: settings.name,
    settled: member ? firstLook(member, member.loop.read(knownHosts).length > 1) : Promise.resolve(),
    get member() {
      return member;
    },
    get notice() {
      return notice ?? (member ? null : (unattended?.notice ?? null));
    },
    ping: () => ({
      version: VERSION,
      build: BUILD_COMMIT,
      host: settings.name,
      id: member?.identity.host ?? '',
      mesh: member?.identity.mesh ?? null,
      meshLevel: member?.loop.read(meshLevel),
      ready: member?.loop.read((state) => state.local.isReady) ?? false,
    }),
    init: async (range, options) => {
      await unattended?.betweenAttempts();
      return become(
        () => ({ identity: refusing(() => initMesh(settings.dataDir, Date.now())), addresses: [] }),
        {
          ...options,
          range,
        },
      );
    },
    join: async (invite, options = {}) => {
      await unattended?.betweenAttempts();
      if (member && !changing && notice === null) refuseSameMesh(member.identity, invite);
      return become(() => refusing(() => joinMesh(settings.dataDir, invite, Date.now())), options);
    },
    invite: ({ role = 'operator', expiresMs = INVITE_MS, uses }) => {
      if (!member) throw new ApiError('NOT_A_MEMBER', 'this host is not a member of a mesh');
      const { identity, address } = member;
      const addresses = member.loop.read((state) => addressesForInvite(state, address.all()));
      const options = {
        role,
        lifetimeMs: expiresMs,
        rotation: member.loop.read((state) => lastInviteRotation(state, role)),
        addresses,
        wall: Date.now(),
        ...(uses === undefined ? {} : { uses }),
      };
      const { text, certificate } = refusing(() =>
        makeInvite(identity, createNodeCrypto(identity.signing.seed), options),
      );
      return { text, note: inviteFromCertificate(certificate, sha256) };
    },
    keyFiles: () => {
      if (!member) throw new ApiError('NOT_A_MEMBER', 'this host is not a member of a mesh');
      return readIdentityFiles(settings.dataDir, member.identity.mesh);
    },
    leave: async (keep, farewell) => {
      await unattended?.betweenAttempts();
      if (changing) throw new ApiError('BAD_REQUEST', BUSY);
      changing = true;
      try {
        const leaving = member;
        const isOut = !leaving && notice === null;
        const answer = isOut ? null : await farewell();
        unattended?.stayOut(leaving?.identity);
        if (leaving) await end(leaving, keep);
        else await removeOverlayLeftovers(settings, log);
        await takeNamesAway(settings);
        return answer;
      } finally {
        changing = false;
      }
    },
    close: async () => {
      stopJoining?.();
      if (member) await sayGoodbye(member);
      await member?.close();
    },
  };
}

/**
 * Writes a last record which says that the agent stops. Other hosts then keep its containers in DNS, and do
 * not suspect the host first.
 */
const sayGoodbye = ({ loop }: RunningMember): Promise<void> =>
  new Promise((resolve) => {
    setTimeout(resolve, GOODBYE_MS);
    loop.command({ command: 'goodbye' }, () => resolve());
  });

/**
 * Throws if the invite is for the mesh that this host is already in, with its own message. The invite is not
 * used, so it may have expired.
 */
function refuseSameMesh({ mesh, chain }: Identity, invite: string): void {
  const decoded = decodeInvite(invite, sha256);
  if (!decoded.ok || decoded.invite.mesh !== mesh) return;
  const { role } = decoded.certificate;
  const message = 'this host is already a member of this mesh';
  if (role === chain[0]?.role) throw new ApiError('ALREADY_A_MEMBER', message, 'already-joined');
  throw new ApiError(
    'ALREADY_A_MEMBER',
    `${message}: to change its role to ${role}, run \`shoal leave\` first`,
  );
}

function refusing<T>(run: () => T): T {
  try {
    return run();
  } catch (error) {
    const { message } = failure('BAD_REQUEST', error instanceof Error ? error.message : String(error));
    throw new ApiError('BAD_REQUEST', message);
  }
}

const FIRST_LOOK_MS = 3_000;

/**
 * Waits until the other hosts were heard and the engine has answered or failed, so that the next command gets
 * a complete answer.
 */
async function firstLook({ loop }: RunningMember, hasJoined: boolean): Promise<void> {
  const until = Date.now() + FIRST_LOOK_MS;
  const isOver = (): boolean =>
    loop.read((state) => {
      const others = knownHosts(state).filter((host) => host !== state.self);
      const isHeard = others.every((host) => hostState(state, host) !== 'unknown');
      return (
        isHeard && others.length > 0 === hasJoined && (state.local.isReady || state.local.engineDown !== '')
      );
    });
  while (Date.now() < until && !isOver()) await new Promise((resolve) => setTimeout(resolve, 20));
}

/**
 * Removes the overlay network from this machine. A failure is only logged, as the host has left the mesh in
 * any case.
 */
async function takeNetworkAway(member: RunningMember, log: Log): Promise<void> {
  await member.domains.remove();
  await member.network?.remove().catch((error: Error) => {
    log('error', `the overlay network could not be removed from this host: ${error.message}`);
  });
}

/** Removes the resolver's link-local address if this agent has added it. */
const takeNamesAway = async ({ dns }: Settings): Promise<void> => {
  if (dns.some(({ address }) => address === LINK_LOCAL_DNS)) await removeLinkLocalDns();
};

/**
 * Sets aside a store without an identity: a membership was cut short, and its rows must not get into the next
 * mesh.
 */
function setStoreAside(dataDir: string, log: Log): void {
  const store = join(dataDir, 'store');
  if (hasIdentity(dataDir) || !existsSync(store)) return;
  const aside = `${store}.left-${Date.now()}`;
  renameSync(store, aside);
  log('warn', 'moved aside the database from a mesh that this host belonged to earlier', { aside });
}

/** Renames the identity file instead of deleting it, so that an operator can still inspect it. */
const setIdentityAside = (dataDir: string): void =>
  renameSync(identityPath(dataDir), `${identityPath(dataDir)}.left-${Date.now()}`);

function forget(dataDir: string): void {
  rmSync(identityPath(dataDir), { force: true });
  rmSync(join(dataDir, 'store'), { recursive: true, force: true });
  deleteEventFiles(dataDir);
  deleteAgentRunRecord(dataDir);
  deleteUsageHistory(dataDir);
  forgetAdmissions(dataDir);
  resetAdvertisedAddress(dataDir);
  resetSite(dataDir);
}
