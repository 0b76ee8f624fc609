import { CallFailed, type Connection, field } from './connection.ts';

/** Timeout for asking Docker whether live restore is on. Kept short, so that the next start attempt is not delayed. */
const ASK_MS = 2_000;

/**
 * Says that Docker's iptables chains are gone, that a restart of Docker restores them, and whether that restarts
 * containers.
 */
export async function chainsGoneText(connection: Connection): Promise<string> {
  const info = await connection
    .call('tell about itself', ASK_MS, (docker) => docker.info())
    .catch(() => null);
  const cost = field(info, 'LiveRestoreEnabled')
    ? 'containers run on meanwhile'
    : "all of the host's containers start anew then";
  return `Docker's own firewall chains are gone, so no port can be published: systemctl restart docker brings them back (${cost})`;
}

/** Explains a start that failed because the chains are gone. Docker itself prints a whole command and no advice. */
export async function chainsGone(connection: Connection, err: unknown): Promise<unknown> {
  const said = err instanceof CallFailed && /No chain\/target\/match by that name/.exec(err.message)?.[0];
  return said ? new CallFailed(`${await chainsGoneText(connection)}: ${said}`, err.status) : err;
}
