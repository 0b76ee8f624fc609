/** Opens plain connections to a Docker engine, for requests that the agent only passes on. */
import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { connect } from 'node:net';
import type { Duplex } from 'node:stream';
import { type DockerTarget, toCallFailed } from './connection.ts';

export interface EngineLine {
  socket: Duplex;
  /** newest minor version of the engine's API: 41 for 1.41 */
  version: number;
}

/** Rejects with one line. `signal` ends the connection at any time. */
export type Dial = (signal: AbortSignal) => Promise<EngineLine>;

const PING_MS = 10_000;

/** Asks for the version with each connection, since the engine may have been replaced. */
export const dialDocker =
  (target: DockerTarget): Dial =>
  async (signal) => {
    const { socketPath: path, host, port = 0 } = target;
    const at = path === undefined ? { host, port } : { path };
    try {
      const ping = get({ ...target, path: '/_ping', agent: false, timeout: PING_MS, signal });
      ping.on('timeout', () => ping.destroy(new Error(`the engine did not answer in ${PING_MS / 1000} s`)));
      const [answer] = (await once(ping.on('error', ignore), 'response')) as [IncomingMessage];
      const version = Number(/^1\.(\d+)$/.exec(String(answer.resume().headers['api-version']))?.[1]);
      if (Number.isNaN(version)) throw new Error(`the engine at ${target.url} names no API version`);
      const socket = connect({ ...at, allowHalfOpen: true, signal }).on('error', ignore);
      await once(socket, 'connect');
      return { socket, version };
    } catch (error) {
      throw toCallFailed(error, target);
    }
  };

/** The agent was started with an engine that is not Docker. */
export class NoDocker extends Error {}

export const dialNothing: Dial = () =>
  Promise.reject(
    new NoDocker('this host has no Docker: start its agent with --engine unix:///var/run/docker.sock'),
  );

/**
 * Pipes a client to an engine and back. A half-close by the client reaches the engine, and output continues after
 * it.
 */
export function splice(client: Duplex, engine: Duplex): void {
  client.pipe(engine).pipe(client);
  engine.once('close', () => client.end().resume());
}

const ignore = (): void => undefined;
