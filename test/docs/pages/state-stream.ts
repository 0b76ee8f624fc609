/** The section of the API's page that explains `GET /state`. */
import { API_PREFIX } from '../../../protocol/base/contract/api.ts';
import { type Blocks, fenced, linkTo } from '../markdown.ts';

export const stateStream = (): Blocks => [
  `A client that shows the mesh needs no polling. The first ${linkTo('StateStreamLine')} has a snapshot of hosts, services, tasks, volumes, domains, configs, secrets and [problems](#kinds-of-problems). ` +
    'Later lines have changes: for each list, remove the entries whose `key` is in `gone`, and add or replace those in `put`. ' +
    'The stream has no specifications, and no content of configs or secrets.',
  fenced(
    'sh',
    `curl -sN --unix-socket /run/shoal/shoal.sock http://shoal${API_PREFIX}/state |`,
    `  jq -r '(.snapshot.troubles // .change.troubles.put // [])[] | "\\(.text): \\(.command)"'`,
  ),
  [
    '* The agent looks for news every 40 ms, and less often if that would take over a fifth of its time. It computes once for all clients, and nothing without a client.',
    '* Loads, and changes that come by time alone, follow every 1.5 s. A load must have moved by 2 %. Ages such as `heardMsAgo` and `rttMs` are those of the moment when the entry was sent: `freshness` has the present ones.',
    '* A line comes every 1.5 s even without a change. After some seconds of silence, connect to another host and begin with its snapshot.',
    '* A client that reads slowly gets several changes as one, so it may miss a short state. `GET /events` misses nothing.',
  ].join('\n'),
];
