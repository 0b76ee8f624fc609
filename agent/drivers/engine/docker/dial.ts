/** Opens plain connections to a Docker engine, for requests that the agent only passes on. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { addAbortSignal, type Duplex } from 'node:stream';
import { connect as connectTls } from 'node:tls';
import { parseApiMinor } from './client.ts';
import { connectDocker, type DockerApi, type DockerTarget, getField, toDockerFailed } from './connection.ts';
import { readDockerCerts } from './tls.ts';

export interface EngineSocket {
  socket: Duplex;
  /** newest minor version of the engine's API: 41 for 1.41 */
  version: number;
  /** oldest one that the engine takes; absent: it takes all that the agent serves */
  oldest?: number | undefined;
}

/** Rejects with one line. `signal` ends the connection at any time. */
export type DialEngine = (signal: AbortSignal) => Promise<EngineSocket>;

const PING_MS = 10_000;
/** Versions of the API of Docker 29.0, the first engine that refuses old clients. */
const DOCKER_29 = { newest: 52, oldest: 44 };

async function oldestOf(connection: DockerApi): Promise<number> {
  const said = await connection.call('report its version', PING_MS, (docker) => docker.version());
  return parseApiMinor(getField(said, 'MinAPIVersion')) || DOCKER_29.oldest;
}

/** Asks for the version with each connection, since the engine may have been replaced. */
export const dialDocker =
  (target: DockerTarget): DialEngine =>
  async (signal) => {
    const { socketPath: path, host, port = 0, certificates } = target;
    const at = { ...(path === undefined ? { host, port } : { path }), allowHalfOpen: true };
    const connection = connectDocker(target);
    try {
      const answer = await connection.open('answer', PING_MS, signal, (docker) => docker.ping());
      const version = parseApiMinor(answer.on('error', ignore).resume().headers['api-version']);
      if (Number.isNaN(version)) throw new Error(`the engine at ${target.url} did not report an API version`);
      const oldest = version < DOCKER_29.newest ? undefined : await oldestOf(connection);
      const socket =
        certificates === undefined ? connect(at) : connectTls({ ...at, ...readDockerCerts(certificates) });
      addAbortSignal(signal, socket).on('error', ignore);
      await once(socket, certificates === undefined ? 'connect' : 'secureConnect');
      return { socket, version, oldest };
    } catch (error) {
      throw toDockerFailed(error, target);
    } finally {
      connection.close();
    }
  };

/** The agent was started with an engine that is not Docker. */
export class EngineNotDocker extends Error {}

export const dialWithoutDocker: DialEngine = () =>
  Promise.reject(
    new EngineNotDocker('this host has no Docker: start its agent with --engine unix:///var/run/docker.sock'),
  );

/**
 * Pipes a client to an engine and back. A half-close by the client reaches the engine, and output continues
 * after it.
 */
export function spliceSockets(client: Duplex, engine: Duplex): void {
  client.pipe(engine).pipe(client);
  engine.once('close', () => client.end().resume());
}

const ignore = (): void => undefined;
