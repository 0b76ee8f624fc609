/** Declares how each kind of problem ends. A new kind does not compile until it has an answer (rule U16). */
import type { ProblemKind } from '../contract/problems.ts';

/** Marks a kind whose own check computes the fixes, since they depend on the state of the mesh. */
const FIXES = null;

/** Each text is a cure that lies outside shoal, or in the user's files. It becomes the problem's only fix. */
export const MANUAL_FIXES = {
  'host-rebooting': 'wait for the host',
  'host-failed': FIXES,
  'host-silent': FIXES,
  'host-fault': 'repair that on the host',
  dispute: 'decide which mesh to keep, and have the hosts of the other one join it again',
  'host-too-old': FIXES,
  'engine-down': 'restart Docker on that host',
  'disk-full': FIXES,
  'no-memory': 'add memory or a host, or stop or move a service',
  'cut-off': 'make WireGuard work on that host',
  unencrypted: FIXES,
  'proxy-fault': 'remove the cause on that host',
  'overlay-fault': 'repair the network between the hosts',
  'behind-nat': FIXES,
  'no-link': 'repair the network between the hosts',
  'large-packets': 'start the agents with a lower --mtu, such as 1400',
  'tasks-missing': FIXES,
  crashing: FIXES,
  unhealthy: FIXES,
  'not-listening': FIXES,
  'outdated-files': FIXES,
  'slow-crashes': FIXES,
  'path-fails': FIXES,
  'server-error': FIXES,
  'out-of-memory': 'give the service more memory, or make it use less',
  'waits-for-data': FIXES,
  'standby-late': 'remove the cause, and wait for the next sync',
  'long-pause': 'shorten the pauses as the cause says',
  frozen: 'reconnect its host to the other hosts',
  'taken-over': FIXES,
  'set-aside': FIXES,
  'lost-writes': FIXES,
  'job-failed': FIXES,
  'job-undone': FIXES,
  'container-replaced':
    'on that host, save what you need from the old container with `docker cp`, and remove it with `docker rm`. A `tmpfs` on the folder of the pid file avoids this',
  'service-fault': 'remove one of the two services, or give it another name or port',
  'port-closed':
    'bring one of those hosts back, or give the port `mode: ingress` to open it on every host, and deploy again',
  'socket-refused':
    'remove `:ro` to give the service full access to the mesh, or add `x-shoal: {socket: read-only}` if it needs none, and deploy again',
  'update-stopped': FIXES,
  'rolled-back': FIXES,
  'image-check': 'remove the cause, and wait for the next check',
  'backup-unusable': 'remove the cause, such as a wrong address or password of the repository',
  'backup-late': 'remove the cause, and wait for the next backup',
  'backups-pile-up': 'let shoal delete from the repository',
  'drill-failed': 'remove the cause, and run the drill again',
  'no-room': 'add a host, or lower the reservations or constraints of the service',
  'cannot-grow': 'add a host if none has room, or else raise max under autoscale',
  'target-fails': 'repair the receiver, or add the target again with another address',
  certificate: "check that the domain's DNS record leads to your hosts, and that port 80 is open",
  'domain-fault': 'remove the cause in the service, its DNS record or the firewall',
  'public-dns': 'check the addresses of the hosts, or set a new key with `shoal domain zone add ZONE`',
  access: 'correct the rule, or bring back the hosts that lack it',
  'stack-expires': 'deploy the stack again to keep it',
  'requests-fail': 'correct the application, or what it depends on',
} as const satisfies Record<ProblemKind, string | typeof FIXES>;

export type KindWithFixes = {
  [Kind in ProblemKind]: (typeof MANUAL_FIXES)[Kind] extends null ? Kind : never;
}[ProblemKind];
