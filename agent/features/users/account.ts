/**
 * Keeps the `authorized_keys` of the account `shoal`, by which users come in (rule A6). The installer makes
 * the account.
 */

import { hash } from 'node:crypto';
import { chmodSync, existsSync, readFileSync } from 'node:fs';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import { usersAllowedNow } from '../../../protocol/control/users/admitted.ts';
import { writeStateFile } from '../../base/state-file.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import { everySeconds } from '../../base/system/periodic.ts';
import type { Core } from '../../loop/core.ts';
import { sshdLoginFault, sshdSettings } from './sshd.ts';

export interface SshAccount {
  /** Brings the file up to date. Returns why this host admits no users, or null. */
  update(): Promise<string | null>;
  close(): void;
}

export const usersSocketPath = (home: string): string => `${home}/run/users.sock`;

/** Names a key as `ssh-keygen -l` does. */
export const sshKeyFingerprint = (key: string): string =>
  `SHA256:${hash('sha256', Buffer.from(key.split(' ')[1] ?? '', 'base64'), 'base64').replace(/=$/, '')}`;

/** An sshd may accept variables from its clients, and `NODE_OPTIONS` would run their code. */
const CLEAN = String.raw`exec /usr/bin/env -i PATH=/usr/bin:/bin SSH_ORIGINAL_COMMAND=\"$SSH_ORIGINAL_COMMAND\"`;

const lineOf = (home: string, key: string): string =>
  `restrict,command="${CLEAN} /usr/local/bin/shoal __connect --socket ${usersSocketPath(home)} --as ${sshKeyFingerprint(key)}" ${key}\n`;

const textOf = (file: string): string => tryOr('', () => readFileSync(file, 'utf8'));

function whyNoAccount(): string {
  const install = 'run `sh /opt/shoal/current/cli/install/install.sh --installed` there';
  return /^shoal:/m.test(textOf('/etc/passwd'))
    ? `it has an account named shoal that the installer did not create: rename that account, and ${install}`
    : `it has no account named shoal: ${install}, unless its agent runs in a container`;
}

export function openSshAccount({ loop }: Core, home: string | null): SshAccount {
  let written: string | null = null;
  const write = (keys: readonly string[]): string | null => {
    if (home === null) return 'its agent was started with a custom --run-dir but without --users-dir';
    if (!existsSync(`${home}/run`)) return whyNoAccount();
    const [file, text] = [`${home}/.ssh/authorized_keys`, keys.map((key) => lineOf(home, key)).join('')];
    try {
      if (text !== written) writeStateFile(file, text, { sync: true });
      // sshd reads the file as the account, whatever the agent's umask is.
      if (text !== written) chmodSync(file, 0o644);
      written = text;
    } catch (error) {
      return firstLineOf(error);
    }
    return existsSync(usersSocketPath(home))
      ? null
      : 'its agent is not listening on the socket for user logins: see `shoal host logs HOST`';
  };
  const update = () => write(loop.read(usersAllowedNow).flatMap(({ keys }) => keys));
  return {
    update: async () =>
      update() ??
      (home && textOf('/etc/passwd').includes(`:${home}:`)
        ? sshdLoginFault(await sshdSettings(), home, textOf('/etc/group'))
        : null),
    close: home === null ? () => undefined : everySeconds(2, () => existsSync(`${home}/run`) && update()),
  };
}
