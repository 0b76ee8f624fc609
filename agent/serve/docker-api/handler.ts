/** The request, the reply and the errors of a handler of Docker's API. */

import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Right } from '../../../protocol/base/contract/rights.ts';
import type { VolumeContext } from '../../data/volumes/call-volumes.ts';
import type { DialEngine } from '../../drivers/engine/docker/dial.ts';
import type { EventsContext } from '../../features/gather/events.ts';
import type { LogsContext } from '../../features/gather/log-reader.ts';
import type { PlatformsContext } from '../../features/gather/platforms.ts';
import type { Loop } from '../../loop/loop.ts';
import type { ApiRequest } from '../requests/handler.ts';

/** The parts of a member that Docker's API needs. */
export type DockerParts = PlatformsContext &
  LogsContext &
  VolumeContext &
  EventsContext & { loop: Pick<Loop, 'post'> };

export interface DockerRequest extends Omit<ApiRequest<DockerParts>, 'body'> {
  /** without version and query, and still escaped */
  path: string;
  /** minor version of the API that the client speaks: 41 for /v1.41 */
  version: number;
  message: IncomingMessage;
  response: ServerResponse;
  /** the body, once it has been read */
  bytes: Buffer | null;
  /** true: the client asks for an HTTP upgrade */
  isUpgrade: boolean;
  /** aborts when the answer is complete or the client is gone */
  gone: AbortSignal;
  /** the engine of this host, or of the host that the client has chosen */
  engine: DialEngine;
  /** the host's name if the request sees only that host's containers; null: the request sees all hosts */
  onlyHost: string | null;
  /** the request comes from a container that mounts the socket */
  isMounted: boolean;
  /** Counts the answer towards the limit of open streams. Throws when too many streams are open. */
  countAsStream(): void;
}

export interface DockerReply {
  /** 200 by default */
  status?: number;
  /** sent as JSON; a Buffer is JSON already */
  body?: unknown;
}

/** A handler returns nothing if it has written the answer itself. */
export type DockerHandler = (
  request: DockerRequest,
) => DockerReply | Promise<DockerReply | undefined> | Promise<void>;

export interface DockerRoute {
  needs: Right;
  handler: DockerHandler;
}

/**
 * Marks a route for callers who may only read. GET alone does not qualify: `archive`, `export`, `attach/ws`,
 * `top` and `/configs` show files, input or variables. If the answer has settings, the handler must return
 * the body, so that their values can be left out.
 */
export const forReaders = (handler: DockerHandler): DockerRoute => ({ needs: 'read', handler });
export const forAdmins = (handler: DockerHandler): DockerRoute => ({ needs: 'admin', handler });

/**
 * Keys are like `GET /nodes/:id`. A parameter `*name` may contain slashes, and the method `*` is any method.
 */
export type DockerRoutes = Record<string, DockerRoute>;

/** An error that a handler throws. The answer is `{ message }` with this status. */
export class DockerError extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}
