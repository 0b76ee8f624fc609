/** Explains in one line why ssh has ended. */
import { type CommandError, unreachable } from '../failure.ts';
import type { SshAddress } from './address.ts';

/** exit code of ssh's own failures; other codes come from the remote command */
const SSH_FAILED = 255;
const NO_SUCH_COMMAND = 127;

/** `words`: standard error of ssh and the remote command. */
export const explainEnd = (
  address: SshAddress,
  cause: unknown,
  words: string,
  wasConnected = false,
): CommandError => {
  const { name, host, user } = address;
  if (cause instanceof Error) {
    const isMissing = 'code' in cause && cause.code === 'ENOENT';
    return unreachable(
      isMissing ? "this machine has no ssh: install OpenSSH's client" : `ssh: ${cause.message}`,
    );
  }
  const lines = words.split('\n').flatMap((line) => line.trim() || []);
  const last = (lines.at(-1) ?? 'it gave no reason').replace(/^ssh: /, '');
  if (cause === SSH_FAILED) {
    if (wasConnected)
      return unreachable(
        `the connection to ${name} broke off${lines.length > 0 ? ` (${last})` : ''}: check what was done before you repeat a change`,
      );
    if (last.includes('Host key verification failed'))
      return unreachable(
        `this machine does not know the key of ${host}, or it has changed: try \`ssh ${name}\``,
      );
    if (last.includes('Permission denied') && user === 'shoal')
      return unreachable(
        `${name} accepts none of our keys: an admin sees by \`shoal user ls\` whether ${host} admits yours; if it does, the log of its sshd says why`,
      );
    if (last.includes('Permission denied')) return unreachable(`${name} accepts none of our keys: ${last}`);
    return unreachable(`ssh cannot connect to ${name}: ${last}`);
  }
  const said = lines.findLast((line) => line.startsWith('shoal: '))?.replace(/^shoal: /, '');
  if (said?.startsWith('no such command'))
    return unreachable(`the shoal on ${host} is too old for -H: upgrade it`);
  if (said !== undefined) return unreachable(`${host}: ${said}`);
  if (cause === NO_SUCH_COMMAND)
    return unreachable(`ssh finds no shoal on ${host}: install it there, or link it into /usr/local/bin`);
  return unreachable(`${host}: shoal ended with code ${String(cause)}: ${last}`);
};
