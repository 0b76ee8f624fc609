/** The caller of a request to either API, and what a caller that may only read is shown (rule A5). */
import type { IncomingMessage } from 'node:http';
import {
  CALLER_HEADER,
  CALLER_NAME,
  type Caller,
  MOST_CALLER_CHARACTERS,
  RIGHT_HEADER,
} from '../../../protocol/contract/rights.ts';
import { ApiError } from '../../base/api-error.ts';

/** `ofSocket` is the caller of a request without headers. A header that cannot be read is refused, since it may mean to lower the right. */
export function callerIn({ headers }: IncomingMessage, ofSocket: Caller): Caller {
  const { [RIGHT_HEADER]: right = 'admin', [CALLER_HEADER]: name } = headers;
  if (right !== 'read' && right !== 'admin')
    throw new ApiError('BAD_REQUEST', `header ${RIGHT_HEADER}: write read or admin, once`);
  if (name !== undefined && !CALLER_NAME.test(String(name)))
    throw new ApiError(
      'BAD_REQUEST',
      `header ${CALLER_HEADER}: write 1 to ${MOST_CALLER_CHARACTERS} printable ASCII characters`,
    );
  return { name: name?.toString() ?? ofSocket.name, right: right === 'read' ? right : ofSocket.right };
}

export const needsAdmin = (method: string, path: string): ApiError =>
  new ApiError(
    'NOT_ALLOWED',
    `${method} ${path} is refused: it needs the right admin, and this request is read-only (${RIGHT_HEADER}: read)`,
  );

const withoutValues = (key: string, value: unknown): unknown =>
  key === 'Env' && Array.isArray(value) ? value.map((entry) => String(entry).replace(/=.*/s, '=')) : value;

/** Returns the JSON of an answer. Only an admin gets the values of environment variables. */
export const jsonFor = ({ right }: Caller, body: unknown): string =>
  `${JSON.stringify(body, right === 'admin' ? undefined : withoutValues)}\n`;
