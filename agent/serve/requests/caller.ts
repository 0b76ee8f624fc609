/** The caller of a request to either API, and what a caller that may only read is shown (rule A5). */

import type { IncomingMessage } from 'node:http';
import {
  CALLER_HEADER,
  CALLER_NAME_PATTERN,
  type Caller,
  LOWER_RIGHT_HEADER,
  MAX_CALLER_CHARACTERS,
  type Right,
} from '../../../protocol/base/contract/rights.ts';
import { hasRight } from '../../../protocol/base/formats/rights.ts';
import {
  hideSpecValues,
  isLabelOfShoal,
  isVariablePath,
  replaceValues,
  withoutVariableValue,
} from '../../../protocol/base/formats/values.ts';
import { ApiError } from '../../base/api-error.ts';

/**
 * `ofSocket` is the caller of a request without headers. A header that cannot be read is refused, since it
 * may mean to lower the right.
 */
export function identifyCaller({ headers }: IncomingMessage, ofSocket: Caller): Caller {
  const { [LOWER_RIGHT_HEADER]: right = 'admin', [CALLER_HEADER]: name } = headers;
  if (right !== 'read' && right !== 'admin')
    throw new ApiError(
      'BAD_REQUEST',
      `header ${LOWER_RIGHT_HEADER}: send it only once, with the value read or admin`,
    );
  if (name !== undefined && !CALLER_NAME_PATTERN.test(String(name)))
    throw new ApiError(
      'BAD_REQUEST',
      `header ${CALLER_HEADER}: write 1 to ${MAX_CALLER_CHARACTERS} printable ASCII characters`,
    );
  const { user } = ofSocket;
  return {
    name: user?.name ?? name?.toString() ?? ofSocket.name,
    right: right === 'read' ? right : ofSocket.right,
    ...(user && { user }),
  };
}

export function missingRightError({ user }: Caller, needs: Right, method: string, path: string): ApiError {
  const message =
    user && !hasRight(user.role, needs)
      ? `this command needs the role ${needs}, and the user ${user.name} has the role ${user.role}: ask an admin`
      : `${method} ${path} is refused: it needs the ${user ? needs : 'admin'} permission, and this request is read-only (${LOWER_RIGHT_HEADER}: read)`;
  return new ApiError('NOT_ALLOWED', message);
}

const forDeployer = (key: string, value: unknown): unknown =>
  key === 'Env' && Array.isArray(value) ? value.map(withoutVariableValue) : value;

const forReader = (key: string, value: unknown): unknown => forDeployer(key, hideSpecValues(key, value));

const REPLACERS = { read: forReader, deploy: forDeployer, admin: undefined };

/** Returns the JSON of an answer. Only an admin gets the values of variables, and a reader gets no value. */
export const jsonForCaller = ({ right }: Caller, body: unknown): string =>
  `${JSON.stringify(body, REPLACERS[right])}\n`;

/** The keys of Docker's answers that have settings, the output of a health check or the error of a start. */
const DOCKER_SETTINGS = new Set([
  ...['ContainerSpec', 'LogDriver', 'DriverOpts', 'HostConfig'],
  ...['Path', 'Args', 'Command', 'Output', 'Error'],
]);

/** Values are left out, since clients parse some of them. Labels stay for proxies such as Traefik. */
function dockerValue(text: string, path: readonly string[]): string | undefined {
  const [key = '', parent] = path.toReversed();
  if (isVariablePath(path)) return withoutVariableValue(text);
  return parent === 'Labels' && !isLabelOfShoal(key) ? text : undefined;
}

/** Returns an answer of Docker's API as a reader may see it (rule A3). */
export function dockerAnswerForReader(answer: unknown): unknown {
  if (Array.isArray(answer)) return answer.map(dockerAnswerForReader);
  if (typeof answer !== 'object' || answer === null) return answer;
  const entries = Object.entries(answer).map(([key, value]) => {
    // A list under these keys has the subnets of a network, or the labels of an engine.
    const hasValues = key === 'Labels' || key === 'Config' ? !Array.isArray(value) : DOCKER_SETTINGS.has(key);
    return [key, hasValues ? replaceValues(value, dockerValue, [key]) : dockerAnswerForReader(value)];
  });
  return Object.fromEntries(entries);
}
