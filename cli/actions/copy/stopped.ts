import { CommandError } from '../../base/failure.ts';

/**
 * The error for copying files of a stopped service. It does not advise a start, since a program such as Redis
 * would overwrite the copied file at its next stop. `shell` is the command that runs `sh` with the service's
 * volumes.
 */
export function stoppedError(name: string, shell: string, isWritten: boolean): CommandError {
  const pipe = isWritten ? "'cat > PATH' < FILE" : "'cat PATH' > FILE";
  const message = `nothing was copied, since ${name} is stopped and has no container: for a file in a bind mount or in a named volume of its first replica, use \`${shell} -c ${pipe}\``;
  return new CommandError({ code: 'NOT_RUNNING', message });
}
