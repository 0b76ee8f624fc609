/** Limits the logs of containers if neither their service nor the engine does (rule N21). */
import { dockerodeOptions } from './client.ts';
import { type DockerApi, getField, isStatus } from './connection.ts';
import { removeContainer } from './stop.ts';

interface LogConfig {
  Type?: string;
  Config?: Record<string, string> | null;
}

/** The body of Docker's create call. */
type Body = Record<string, unknown>;

export interface DefaultLogLimit {
  /** Returns the body with a limit for the container's log, if it needs one. */
  limit(body: Body): Promise<Body>;
  /**
   * Reads the engine's settings ahead of their use. Each restart of the engine may change them. Never
   * rejects.
   */
  learn(): Promise<unknown>;
}

/**
 * Merges the settings as Docker does. Other drivers than `json-file` rotate by themselves or keep no files.
 */
function limited(body: Body, defaults: LogConfig): Body {
  const HostConfig = Object(body['HostConfig']);
  const asked: LogConfig = HostConfig.LogConfig ?? {};
  const Type = asked.Type || defaults.Type;
  const merged = { ...(Type === defaults.Type && defaults.Config), ...asked.Config };
  if (Type !== 'json-file' || 'max-size' in merged) return body;
  const Config = { 'max-file': '3', ...merged, 'max-size': '10m' };
  return { ...body, HostConfig: { ...HostConfig, LogConfig: { Type, Config } } };
}

const create = (connection: DockerApi, name: string, body: Body, ms: number): Promise<{ id: string }> =>
  connection.call(`create ${name}`, ms, (docker) => docker.createContainer(dockerodeOptions(body, { name })));

/**
 * The engine shows its default log options only in a container. So one with this `name` is created, and never
 * started.
 */
export function defaultLogLimit(connection: DockerApi, name: string, ms: number): DefaultLogLimit {
  let defaults: Promise<LogConfig> | undefined;
  const remove = () => removeContainer(connection, { id: name, name }, ms).catch(() => undefined);

  async function probe(Image: unknown): Promise<LogConfig> {
    // A killed agent may have left its probe.
    await remove();
    try {
      // Without an image or `Labels`, Docker lists the labels as null, which its clients do not expect.
      const body = { Image, Labels: {}, Entrypoint: ['none'], HostConfig: { NetworkMode: 'none' } };
      await create(connection, name, body, ms).catch((error) => {
        // After a conflict, or without an answer, the probe may exist all the same.
        if (!isStatus(error, 409) && !isStatus(error, 0)) throw error;
      });
      const shown = await connection.call(`show ${name}`, ms, (docker) =>
        docker.getContainer(name).inspect(),
      );
      return Object(getField(getField(shown, 'HostConfig'), 'LogConfig'));
    } finally {
      await remove();
    }
  }

  return {
    async limit(body) {
      // Docker creates a container without an image, but other engines may need one.
      defaults = (defaults ?? probe('')).catch(() => probe(body['Image']));
      return limited(body, await defaults);
    },
    learn() {
      defaults = Promise.allSettled([defaults]).then(() => probe(''));
      return defaults.catch(() => undefined);
    },
  };
}

/** Creates one of shoal's own containers, which is no task, and returns its id. */
export async function createHelperContainer(
  connection: DockerApi,
  name: string,
  body: Body,
  ms: number,
): Promise<string> {
  const whole = await defaultLogLimit(connection, `${name}-log-probe`, ms).limit(body);
  return (await create(connection, name, whole, ms)).id;
}
