/**
 * Reads `--invite-file`, and keeps what must outlast a failed join or a membership: the key, and the used
 * invites (rule T15).
 */

import { constants, existsSync, lstatSync, readFileSync, rmSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import { decodeSecretText } from '../../../protocol/base/formats/secret-text.ts';
import { inviteFromCertificate, inviteUsesIn } from '../../../protocol/control/invites/uses.ts';
import { decodeInvite } from '../../../protocol/rows/trust/invite.ts';
import { type Identity, loadIdentity, saveIdentity, writePrivateFile } from '../../base/keys/keys.ts';
import { sha256 } from '../../base/keys/node-crypto.ts';

const MAX_FILE_BYTES = 256 * 1024;

export interface InviteFromFile {
  id: string;
  text: string;
}

const isWorldWritable = (path: string): boolean => (statSync(path).mode & constants.S_IWOTH) !== 0;

/** Whoever writes the file chooses the mesh, whose admins are root on this host. */
function checkWriters(path: string): void {
  if (isWorldWritable(path)) throw new Error('every user of this host can change it: run `chmod 600` on it');
  const isOwn = [0, process.getuid?.()].includes(lstatSync(path).uid);
  if (!isOwn && isWorldWritable(dirname(path)))
    throw new Error('any user of this host could have put it there: if it is yours, run `chown root` on it');
}

/** Throws a one-line error, which never quotes the file. The invite may have expired. */
export function readInviteFile(path: string): InviteFromFile {
  const stats = statSync(path, { throwIfNoEntry: false });
  if (!stats) throw new Error('there is no such file: save the output of `shoal invite` there');
  // Reading a pipe would block the agent.
  if (!stats.isFile() || stats.size > MAX_FILE_BYTES)
    throw new Error('it must be a regular file that contains only the output of `shoal invite`');
  checkWriters(path);
  const text = decodeSecretText(readFileSync(path));
  if (text === null) throw new Error('it is not UTF-8: save the output of `shoal invite` as UTF-8');
  const decoded = decodeInvite(text, sha256);
  if (!decoded.ok) throw new Error(decoded.why);
  return { id: inviteFromCertificate(decoded.certificate, sha256).id, text };
}

/** Undefined for the first host of a mesh. */
export const inviteIdOf = ({ chain }: Identity): string | undefined =>
  inviteUsesIn(chain, sha256)[0]?.invite.id;

const pendingDir = (dataDir: string): string => join(dataDir, 'joining');

const loadPending = (dataDir: string): Identity | null =>
  tryOr(null, () => loadIdentity(pendingDir(dataDir)));

export const isPendingIdentity = (dataDir: string, { host }: Identity): boolean =>
  loadPending(dataDir)?.host === host;

/**
 * Returns the identity of earlier attempts with the same invite. If there is none, `fresh` is saved for the
 * next ones.
 */
export function keepPendingIdentity(dataDir: string, fresh: Identity): Identity {
  const kept = loadPending(dataDir);
  if (kept && inviteIdOf(kept) === inviteIdOf(fresh)) return kept;
  saveIdentity(pendingDir(dataDir), fresh);
  return fresh;
}

const usedPath = (dataDir: string, id: string): string => join(dataDir, 'used-invites', id);

/** Records why this host must not try an invite again, and deletes the key of its attempts. */
export function markInviteSpent(dataDir: string, id: string, why: string): void {
  writePrivateFile(usedPath(dataDir, id), `${why}\n`);
  rmSync(pendingDir(dataDir), { recursive: true, force: true });
}

/** Undefined if the invite may be tried. */
export function whyInviteSpent(dataDir: string, id: string): string | undefined {
  const path = usedPath(dataDir, id);
  return existsSync(path) ? readFileSync(path, 'utf8').trim() : undefined;
}
