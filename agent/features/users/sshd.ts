/** Asks this host's sshd whether its settings let users in. */
import { matchesGlob, resolve } from 'node:path';
import { run } from '../../base/system/tools.ts';
import { delay } from '../../base/waiting.ts';

const ANSWER_MS = 1_500;

/** Returns what keeps the account out, and how to fix it. `settings` is the output of `sshd -T`. */
export function obstacleIn(settings: string, home: string): string | null {
  const lines = settings.split('\n').map((line) => line.split(' '));
  const lacks = (key: string, fits: (value: string) => boolean): boolean => {
    const values = lines.flatMap(([first, ...rest]) => (first === key.toLowerCase() ? rest : []));
    return values.length > 0 && !values.some(fits);
  };
  const list = ['AllowUsers', 'AllowGroups'].find((key) =>
    lacks(key, (pattern) => matchesGlob('shoal', pattern.replace(/@.*/, ''))),
  );
  if (list)
    return `its sshd refuses the account shoal: add \`${list} shoal\` to sshd_config, and reload sshd`;
  const isOurs = (file: string): boolean =>
    resolve(home, file.replace('%h', home)) === `${home}/.ssh/authorized_keys`;
  return lacks('AuthorizedKeysFile', isOurs)
    ? 'its sshd reads no keys of users: end sshd_config with the lines `Match User shoal` and `AuthorizedKeysFile .ssh/authorized_keys`, and reload sshd'
    : null;
}

/** An sshd that is missing or gives no answer counts as no obstacle. */
export async function whySshdRefuses(home: string): Promise<string | null> {
  const asked = run('sshd', ['-T', '-C', 'user=shoal,host=localhost,addr=127.0.0.1']).catch(() => '');
  return obstacleIn(await Promise.race([asked, delay(ANSWER_MS).then(() => '')]), home);
}
