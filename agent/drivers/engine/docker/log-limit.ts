/** Limits the logs of containers if neither their service nor the engine does (rule N21). */
import { withBody } from './client.ts';
import { type Connection, field, text } from './connection.ts';
import { removeContainer } from './stop.ts';

interface LogConfig {
  Type: string;
  Config: Record<string, string>;
}

/** Creates a container from the body of Docker's create call, and returns its id. */
type Create = (body: Record<string, unknown>) => Promise<string>;

export interface LogLimiter {
  /** Like `create`, but the container's log has a limit. */
  create(name: string, body: Record<string, unknown>, create: Create): Promise<string>;
  /** Forgets what the engine's settings were, since a restart may have changed them. */
  forget(): void;
}

/** Returns the settings with shoal's limit, or null if they need none. Other drivers rotate by themselves or keep no files. */
function limited(merged: unknown): LogConfig | null {
  const Config = Object(field(merged, 'Config'));
  if (text(merged, 'Type') !== 'json-file' || 'max-size' in Config) return null;
  return { Type: 'json-file', Config: { 'max-file': '3', ...Config, 'max-size': '10m' } };
}

/**
 * The engine shows its default log options only in a container that it has created. So a container that turns out to
 * have no limit is created again before its start, and later ones get the limit at once.
 */
export function logLimiter(connection: Connection, ms: number): LogLimiter {
  /** the settings to send, by the settings that a service asks for */
  let known = new Map<string, LogConfig>();
  return {
    async create(name, body, create) {
      const learned = known;
      const HostConfig = Object(body['HostConfig']);
      const asked = JSON.stringify(HostConfig.LogConfig ?? null);
      const createWith = (LogConfig: LogConfig) =>
        create({ ...body, HostConfig: { ...HostConfig, LogConfig } });
      const remembered = learned.get(asked);
      if (remembered) return createWith(remembered);
      const id = await create(body);
      const remove = () => removeContainer(connection, { id, name }, ms);
      const shown = await connection
        .call(`show container ${name}`, ms, (docker) => docker.getContainer(id).inspect())
        .catch(async (error) => {
          await remove().catch(() => undefined);
          throw error;
        });
      const wanted = limited(field(field(shown, 'HostConfig'), 'LogConfig'));
      // `create` may have found a container that an earlier agent has started.
      if (wanted === null || text(field(shown, 'State'), 'Status') !== 'created') return id;
      learned.set(asked, wanted);
      await remove();
      return createWith(wanted);
    },
    forget() {
      known = new Map();
    },
  };
}

/** Creates one of shoal's own containers, which is no task. */
export const createOwn = (
  connection: Connection,
  name: string,
  body: Record<string, unknown>,
  ms: number,
): Promise<string> =>
  logLimiter(connection, ms).create(name, body, async (whole) => {
    return (
      await connection.call<{ id: string }>(`create ${name}`, ms, (docker) =>
        docker.createContainer(withBody(whole, { name })),
      )
    ).id;
  });
