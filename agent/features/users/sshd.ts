/** Asks this host's sshd whether its settings let users in. */
import { matchesGlob, resolve } from 'node:path';
import { execTool } from '../../base/system/tools.ts';
import { settledWithin } from '../../base/waiting.ts';

/** The caller has only 2 s in total. If sshd takes longer than this, its answer is used for the next call. */
const ANSWER_MS = 500;

/**
 * Returns what keeps the account out, and how to fix it. `settings` is the output of `sshd -T`, and `groups`
 * the text of /etc/group.
 */
export function sshdLoginFault(settings: string, home: string, groups: string): string | null {
  const lines = settings.split('\n').map((line) => line.split(' '));
  const lacks = (key: string, fits: (value: string) => boolean): boolean => {
    const values = lines.flatMap(([first, ...rest]) => (first?.toLowerCase() === key ? rest : []));
    return values.length > 0 && !values.some(fits);
  };
  if (lacks('allowusers', (pattern) => matchesGlob('shoal', pattern.replace(/@.*/, ''))))
    return 'its sshd refuses the account shoal: add shoal to the line `AllowUsers` of sshd_config, and reload sshd';
  const own = ['shoal', ...(groups.match(/^[^:\n]+(?=:.*[:,]shoal(?:,|$))/gm) ?? [])];
  if (lacks('allowgroups', (pattern) => own.some((group) => matchesGlob(group, pattern))))
    return 'its sshd refuses the account shoal: add shoal to the line `AllowGroups` of sshd_config, and reload sshd';
  const isOurs = (file: string): boolean =>
    resolve(home, file.replace('%h', home)) === `${home}/.ssh/authorized_keys`;
  return lacks('authorizedkeysfile', isOurs)
    ? "its sshd does not read the users' keys: add the lines `Match User shoal` and `AuthorizedKeysFile .ssh/authorized_keys` at the end of sshd_config, and reload sshd"
    : null;
}

let lastSettings = '';

/** Returns nothing if sshd is missing or fails. */
export async function sshdSettings(): Promise<string> {
  const asked = execTool('sshd', ['-T', '-C', 'user=shoal,host=localhost,addr=127.0.0.1'])
    .catch(() => '')
    .then((settings) => {
      lastSettings = settings;
    });
  await settledWithin(asked, ANSWER_MS);
  return lastSettings;
}
