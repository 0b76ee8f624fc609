/** The page of the HTTP API, from the routes and types of protocol/base/contract/ with their comments. */
import { API_PREFIX } from '../../../protocol/base/contract/api.ts';
import type { ErrorCode } from '../../../protocol/base/contract/errors.ts';
import {
  CALLER_HEADER,
  LOWER_RIGHT_HEADER,
  MAX_CALLER_CHARACTERS,
} from '../../../protocol/base/contract/rights.ts';
import { API_ROUTES, type ApiRouteKind } from '../../../protocol/base/contract/routes.ts';
import { httpStatus } from '../../../protocol/base/failures/errors.ts';
import { EXEC_FRAME, EXEC_PROTOCOL } from '../../../protocol/base/formats/exec-frames.ts';
import { declarationOf, type Route, routeGroups, routesOf, typesIn } from '../contract.ts';
import { type Blocks, code, fenced, linkTo, plain, table } from '../markdown.ts';
import { problemKinds } from './problems.ts';
import { stateStream } from './state-stream.ts';

const ERRORS: Record<ErrorCode, string> = {
  BAD_REQUEST: 'The method, a parameter or the body is wrong.',
  BAD_SPEC: 'The specification of a service is wrong.',
  NOT_ALLOWED:
    'The caller may only read, the user lacks the role or the stack, this host has joined as a worker, or a registry refuses the login.',
  NOT_FOUND: 'There is no such route, or nothing has this name.',
  ALREADY_A_MEMBER: 'This host is in a mesh already.',
  NAME_TAKEN: 'Another object has this name.',
  STALE_VERSION: 'The object has changed since the client read it. Read it again.',
  NOT_RUNNING: 'The request needs a task that runs.',
  CANCELLED: 'A client has cancelled the operation.',
  INTERNAL: 'An unexpected error. `shoal host logs` may say more.',
  UNREACHABLE: 'Another host that is needed does not answer.',
  REGISTRY_FAILED: 'The registry of a running release gave no digest for a tag. Nothing was stored.',
  NOT_A_MEMBER: 'This host is in no mesh.',
  CLOCK_OFF: "The clock of this host differs too much from the other hosts' clocks.",
  BUSY: 'The object is in use, or the agent is at one of its limits.',
  TIMED_OUT: 'The work did not finish within its timeout.',
  READ_ONLY: 'The agent cannot write its state, as on a full disk.',
};

const FRAMES: Record<keyof typeof EXEC_FRAME, [sender: string, data: string]> = {
  input: ['client', 'bytes of standard input'],
  stdout: ['agent', 'bytes of standard output'],
  stderr: ['agent', 'bytes of standard error'],
  error: ['agent', 'one line in UTF-8, in place of an exit code'],
  exit: ['agent', 'the exit code, 32 bits'],
  resize: ['client', 'columns and rows of the terminal, 16 bits each'],
  endInput: ['client', 'none; standard input has ended'],
};

/** Docker documents this type and its parts. */
const DOCKERS = 'ServiceSpec';

/** Shows a type, with links to the named types in it. */
function typeText(type: string): string {
  const names = typesIn(type);
  if (names.length === 1 && /^\w+(\[\])?$/.test(type)) return linkTo(names[0]!, code(type));
  return `${code(type)}${names.length > 0 ? `, with ${names.map((name) => linkTo(name)).join(', ')}` : ''}`;
}

function answerText(kind: ApiRouteKind, { parts: { out = '' } }: Route): string {
  if (kind === 'upgrade') return `Answer: an ${linkTo('Upgraded connections', 'upgraded connection')}`;
  return `${kind === 'json' ? '`data`' : 'Each line'}: ${typeText(out)}`;
}

function routeBlocks(route: Route): Blocks {
  const { name, about, parts } = route;
  if (about === '')
    throw new Error(`${name}: write a comment above it in protocol/base/contract/ that says what it does`);
  const { needs, kind } = API_ROUTES[name as keyof typeof API_ROUTES];
  const lines = [
    `Needs: ${linkTo('Rights', code(needs))}`,
    ...(parts['query'] ? [`Query: ${typeText(parts['query'])}`] : []),
    ...(parts['body'] ? [`Body: ${typeText(parts['body'])}`] : []),
    answerText(kind, route),
  ];
  return [`### ${name}`, plain(about), lines.map((line) => `* ${line}`).join('\n')];
}

function typeBlocks(routes: readonly Route[]): Blocks {
  const names = new Set([
    'ApiEnvelope',
    ...routes.flatMap(({ parts }) => typesIn(Object.values(parts).join(' '))),
  ]);
  // A set also visits the entries that are added during the loop.
  for (const name of names)
    if (name !== DOCKERS) for (const inner of typesIn(declarationOf(name))) names.add(inner);
  return [...names]
    .sort()
    .flatMap((name) => [
      `### ${name}`,
      name === DOCKERS
        ? 'The specification of a service in the Docker Engine API, as `docker service inspect` shows it under `Spec`. ' +
          'Settings that Docker has no key for are [labels](labels.md).'
        : fenced('ts', declarationOf(name)),
    ]);
}

const introduction = (): Blocks => [
  '# HTTP API',
  `Each agent serves this API under ${code(API_PREFIX)} on its unix socket, and the \`shoal\` command is a client of it. ` +
    'There is no password: only the user of the agent, usually root, can open the socket. ' +
    'Paths outside of `/shoal/` are the [Docker Engine API](../from-swarm.md#use-the-docker-command).',
  fenced(
    'sh',
    `curl --unix-socket /run/shoal/shoal.sock http://shoal${API_PREFIX}/services`,
    `curl --unix-socket /run/shoal/shoal.sock http://shoal${API_PREFIX}/services/shop_web/scale -d '{"replicas": 3}'`,
  ),
  `Bodies and answers are JSON. An answer has status 200 and is an ${linkTo('ApiEnvelope')}, with the result in \`data\`. ` +
    'Logs, events and the progress of long operations come as one JSON document a line, without an envelope. ' +
    'In a query, write `true` for a boolean. Types are written in TypeScript: `?` marks an optional key.',
];

const rights = (): Blocks => [
  '## Rights',
  'Each route needs the right `read`, `deploy` or `admin`. A client of the socket has `admin`, and [a user](../guides/users-and-security.md) has its role, for its stacks. ' +
    'A caller with `read` changes nothing, and sees the values of settings as `(hidden)` and variables as `NAME=`. Of other stacks, a user gets only names, images, ports, states and times. ' +
    '[Users and security](../guides/users-and-security.md#add-a-user) says what else it sees. Two headers apply here and in the Docker Engine API:',
  table(
    ['header', 'effect'],
    [
      [
        code(`${LOWER_RIGHT_HEADER}: read`),
        'Lowers the right of this request. A route that needs more answers 403.',
      ],
      [
        code(`${CALLER_HEADER}: NAME`),
        `Names the caller in [events](events.md), in at most ${MAX_CALLER_CHARACTERS} printable ASCII characters. The agent does not verify the name.`,
      ],
    ],
  ),
  'A request with `x-shoal-at-work: yes` gets `102 Processing` at once and then every two seconds until its answer, for half a minute at most. That way a client can tell a slow agent from one that hangs.',
];

const operations = (): Blocks => [
  `An operation is a long change that the agent carries out. Its route answers with one ${linkTo('OperationLine')} after the other, and the first has its id. ` +
    'A wrong request gets an error with its status; later errors are the last line. ' +
    'It has succeeded only if its last line has `result` and no `shortfall`; the list then calls it `done`. ' +
    'A client that closes its connection cancels nothing, and a client of any operator host can follow the operation again.',
  'An operation runs in the agent on which it was begun, and that agent forgets it when it restarts. Its log has the outcome of each.',
  fenced(
    'sh',
    `curl --unix-socket /run/shoal/shoal.sock http://shoal${API_PREFIX}/operations`,
    `curl -N --unix-socket /run/shoal/shoal.sock http://shoal${API_PREFIX}/operations/ID`,
    `curl -X POST --unix-socket /run/shoal/shoal.sock http://shoal${API_PREFIX}/operations/ID/cancel`,
  ),
];

export function api(): Blocks {
  const routes = routesOf();
  const groups = routeGroups();
  const headings = [
    ...groups.keys(),
    'Kinds of problems',
    'Rights',
    'Errors',
    'Upgraded connections',
    'Types',
  ];
  return [
    ...introduction(),
    headings.map((heading) => `* ${linkTo(heading)}`).join('\n'),
    ...[...groups].flatMap(([heading, names]) => [
      `## ${heading}`,
      ...(heading === 'Operations' ? operations() : []),
      ...(heading === 'The state as a stream' ? stateStream() : []),
      ...routes.filter(({ name }) => names.includes(name)).flatMap(routeBlocks),
    ]),
    ...problemKinds(),
    ...rights(),
    '## Errors',
    'An error is `{ "error": { "code": "NOT_FOUND", "message": "..." } }`. The message is one line for people.',
    table(
      ['status', 'code', 'meaning'],
      Object.entries(ERRORS).map(([name, about]) => [
        String(httpStatus(name as ErrorCode)),
        code(name),
        about,
      ]),
    ),
    '## Upgraded connections',
    `Send the request with \`Connection: Upgrade\` and ${code(`Upgrade: ${EXEC_PROTOCOL}`)}. After status 101 both sides send frames: ` +
      'one byte of type, four bytes of length, then the data. Numbers are big-endian.',
    table(
      ['type', 'name', 'sender', 'data'],
      Object.entries(EXEC_FRAME).map(([name, type]) => [
        String(type),
        code(name),
        ...FRAMES[name as keyof typeof FRAMES],
      ]),
    ),
    '## Types',
    ...typeBlocks(routes),
  ];
}
