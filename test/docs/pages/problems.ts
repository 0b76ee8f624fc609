/** The section of the API's page that lists each kind of problem. */
import type { ProblemKind } from '../../../protocol/base/contract/problems.ts';
import { type Blocks, code, linkTo, table } from '../markdown.ts';

const PROBLEMS: Record<ProblemKind, string> = {
  'host-rebooting': 'A host is shutting down or rebooting in good order. No alert is sent for it.',
  'host-failed': 'A host has failed.',
  'stack-expires': 'A stack that was deployed with `--expires` has less than a day left.',
  'slow-crashes': 'A service keeps crashing, and the last container that crashed had run for 30 s or more.',
  'path-fails':
    'A path that worked before a new version has mostly hung or returned a status of 500 or more during its trial.',
  'server-error':
    'The front page of a service, at a domain or a published web port, answers with status 500, or with 502 for half a minute.',
  'not-listening':
    'A task without a check has refused connections at the ports of its service since its start, 45 s ago or more, or a task does not listen on the port of a domain.',
  'outdated-files':
    'A path that `shoal compose up` has mounted has changed on its host, and a task does not see that.',
  'out-of-memory':
    'Within the last hour the kernel has killed a process for memory, and its container ran on.',
  'requests-fail':
    'The latest requests for a domain have mostly hung, or ended with a status of 500 or more.',
  access:
    'The access rule of a service or of the console is missing or can be got round, or a proxy has not confirmed it.',
  'public-dns':
    'A zone has named a failed host for two minutes, a name has no records since no host has a public address, or its provider keeps failing.',
  'host-silent':
    'A host is suspected or not reached yet, another host has missed its heartbeats for 15 seconds, or its agent is down or stalled.',
  'host-fault': 'A host reports a fault, such as a store that it cannot write, or a copy of its machine.',
  dispute: 'A host has heard of a removal that it does not obey, so there are two meshes.',
  'host-too-old':
    'The host runs an older release. Upgraded hosts refuse deploys and new settings until it is upgraded or removed.',
  'engine-down': 'The container engine of a host does not answer.',
  'disk-full': 'A disk of a host, or one with the data of its tasks, is at least 90 % full.',
  'no-memory': 'A host has been low on memory for ten minutes, or its kernel has killed a process meanwhile.',
  'proxy-fault': 'The proxy of a host is not running as planned.',
  'overlay-fault':
    'A host has no overlay network, or another host has not reached its containers over it for 15 seconds. A host tries each path once a minute, and a tunnel to another site every 15 seconds.',
  'behind-nat':
    'Other hosts cannot connect to a host that they must reach without a tunnel, or two sites have hosts without a public address.',
  'no-link':
    'The heartbeats of a host arrive, but another host has had no working TCP connection to it for 15 seconds.',
  'large-packets':
    'The overlay network loses large packets between two hosts. Each path is tried once a minute.',
  'cut-off': 'Encryption is on, and a host cannot encrypt. Its containers reach no other host.',
  unencrypted:
    'A pair of hosts has made no WireGuard handshake within 20 s, or a host lacks WireGuard, so traffic is still unencrypted. Or encryption is off, and the network of a service asks for it.',
  'tasks-missing':
    'A service runs too few tasks. A task that starts without a failure has 60 s for each step before it counts.',
  crashing:
    'A service keeps crashing soon after its starts or keeps failing to start, or its restart policy has given up.',
  unhealthy: 'A task fails its health check, and its container is still running.',
  'waits-for-data': 'The host with the volume of a task is away or drained, or the volume is lost.',
  'standby-late': 'A volume has too few standby copies that are younger than three intervals.',
  'long-pause': 'The pauses for a standby copy take half of their limit or more.',
  frozen:
    'A task with `failover: fenced` stands still, since its host has no lease. Only that host sees this.',
  'taken-over': 'A stack has failed over to its standbys, and nobody has kept or undone that.',
  'set-aside':
    'The previous primary of a stack has set its data aside, and nobody has kept or undone the failover.',
  'lost-writes':
    'A host has returned with writes that a recovery or its task lacks, or that followed a restore, `volume use` or `volume forget`.',
  'job-undone': 'The data in use is from before a job, which has not run since.',
  'container-replaced': "A task's container did not start again after a crash, so the task has a new one.",
  'job-failed': 'A job, or a service that is never restarted, has ended with an error.',
  'service-fault': 'An older service has the name or the published port of this one.',
  'port-closed': 'A service runs, but no live host opens its published port.',
  'socket-refused': 'A `docker.sock` that is mounted with `:ro` has refused a request.',
  'update-stopped':
    'An update has paused or waits for a replica that is down, or its new task fails or finds no host.',
  'backup-unusable':
    'The hosts cannot open or write a repository with its new settings or secrets, or a backup must leave out data.',
  'backup-late': 'The last good backup of a stack or volume is too old.',
  'backups-pile-up': 'Three backups in a row could not delete the old ones.',
  'drill-failed': 'The last drill of a stack with drills on a schedule has failed.',
  'image-check': 'A service gets no automatic updates: its registry keeps failing, or something blocks them.',
  'rolled-back':
    'An update has failed and was rolled back. The next version, or a rollback of its stack, ends this problem.',
  'no-room':
    'After the loss of one more host, a task would find no room. One host looks for this while the mesh has a target of alerts.',
  'cannot-grow':
    'A service with `autoscale` has needed more replicas for five minutes, but it is at its `max`, or no host has room.',
  'target-fails': 'A target of alerts has taken no message in six tries.',
  certificate:
    'The order of a certificate fails or is overdue, or an own certificate is missing or expires within 14 days.',
  'domain-fault': 'No task takes the requests for a domain, or two services claim it.',
};

export const problemKinds = (): Blocks => [
  '## Kinds of problems',
  `A ${linkTo('Problem')} is something that is wrong now. Its \`key\` stays while its \`kind\` gets more exact, as from \`host-silent\` to \`host-failed\`. ` +
    'Problems come from what the answering host knows, so listing them sends no request to your applications. `shoal doctor` and `shoal domains` also try all paths, published ports and public DNS.',
  table(
    ['kind', 'meaning'],
    Object.entries(PROBLEMS).map(([kind, about]) => [code(kind), about]),
  ),
];
