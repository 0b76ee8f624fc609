/** The page of events, from the table of kinds. */
import { EVENT_KINDS } from '../../../protocol/base/event-kinds.ts';
import { declarationOf } from '../contract.ts';
import { type Blocks, code, fenced, plain, table } from '../markdown.ts';

const NAMES = { host: 'HOST', task: 'TASK', service: 'SERVICE', from: 'FROM', detail: 'DETAIL' };

export function events(): Blocks {
  const groups = Map.groupBy(Object.entries(EVENT_KINDS), ([kind]) => kind.split('.')[0]!);
  return [
    '# Events',
    'Events show what happened in the mesh, and why. Each host keeps its own, and ' +
      '[`shoal events`](cli.md#shoal-events) gathers them from all hosts that answer.',
    fenced('sh', `shoal events -f --json | jq -r 'select(.kind == "host.failed") | .host'`),
    'The text of an event also has its cause and the host whose operator asked for it, if they are known. ' +
      'Programs should read `kind` and the other [keys](#keys), and accept kinds that later versions add.',
    ...[...groups].flatMap(([group, kinds]) => [
      `## ${group}`,
      table(
        ['kind', 'when', 'text'],
        kinds.map(([kind, { when, words }]) => [code(kind), plain(when), plain(words(NAMES))]),
      ),
    ]),
    '## Who asked',
    'An event of a command ends like `by an operator on h1 (alice)`: `by` is the host that accepted the command, and `caller` is the name that ' +
      'the client gave. The `shoal` command gives `SUDO_USER`, `USER` or `LOGNAME`, and other clients [send a header](api.md#rights). ' +
      'A container that mounts the socket and gives no name is `a container`.',
    'Nothing verifies that name, and only the host `by` records it. An event of [a user](../guides/users-and-security.md#see-who-did-what) ends like `by the user ci through h1`, and has the checked name in `user`.',
    '## Keys',
    '`shoal events --json` and [`GET /events`](api.md#get-events) print one JSON document a line: an event, or a gap.',
    fenced('ts', declarationOf('EventInfo'), '', declarationOf('EventGap')),
  ];
}
