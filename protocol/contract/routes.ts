/** One row for each route of shoal's API. The agent, the console and the API's page in the docs all follow this table. */
import type { Routes } from './api.ts';
import type { OperationInfo } from './operations.ts';
import type { Right } from './rights.ts';

/** `json` answers with one envelope, `stream` in lines, `operation` with the lines of its progress; `upgrade` takes over the connection. */
export type RouteKind = 'json' | 'stream' | 'operation' | 'upgrade';

/** The kinds that fit the type of an answer. A stream may follow an operation that another request has begun. */
type KindFor<Out> = [Out] extends [never]
  ? 'upgrade'
  : { operation: OperationInfo } extends Out
    ? 'operation' | 'stream'
    : 'json' | 'stream';

interface Row<Out> {
  /** The method does not decide (rule A5): some GET routes give secrets, and a POST may only read. */
  needs: Right;
  kind: KindFor<Out>;
  /** The console passes the route on. Never set this for the mesh's backup, keys, new invites or the content of configs and secrets. */
  inConsole?: true;
}

/** The comments with `#` are the headings of docs/reference/api.md. */
export const ROUTE_TABLE = {
  // # Mesh and hosts
  'GET /ping': { needs: 'read', kind: 'json' },
  'POST /init': { needs: 'admin', kind: 'json' },
  'POST /join': { needs: 'admin', kind: 'json' },
  'POST /invite': { needs: 'admin', kind: 'json' },
  'GET /invites': { needs: 'read', kind: 'json', inConsole: true },
  'POST /invites/remove': { needs: 'admin', kind: 'json', inConsole: true },
  'POST /leave': { needs: 'admin', kind: 'json' },
  // Even without keys, a backup has the contents of configs and the values of variables.
  'GET /backup': { needs: 'admin', kind: 'json' },
  'POST /restore': { needs: 'admin', kind: 'operation' },
  'GET /hosts': { needs: 'read', kind: 'json' },
  'GET /hosts/:host': { needs: 'read', kind: 'json' },
  'POST /hosts/:host/availability': { needs: 'admin', kind: 'json', inConsole: true },
  'POST /hosts/:host/drain': { needs: 'admin', kind: 'operation', inConsole: true },
  'POST /hosts/:host/labels': { needs: 'admin', kind: 'json' },
  'DELETE /hosts/:host': { needs: 'admin', kind: 'json' },
  'POST /objects': { needs: 'admin', kind: 'json' },

  // # Services and stacks
  'POST /deploy': { needs: 'admin', kind: 'json' },
  // A plan tells whether a guessed secret or variable is the stored one, and sends stored logins to registries.
  'POST /deploy/plan': { needs: 'admin', kind: 'json' },
  // The answer tells which paths exist on the hosts.
  'POST /deploy/local-files': { needs: 'admin', kind: 'json' },
  'POST /deploy/replace-compose': { needs: 'admin', kind: 'operation' },
  'GET /services': { needs: 'read', kind: 'json' },
  'GET /services/:service': { needs: 'read', kind: 'json', inConsole: true },
  'GET /services/:service/history': { needs: 'read', kind: 'json', inConsole: true },
  'GET /services/:service/logs': { needs: 'read', kind: 'stream', inConsole: true },
  'POST /services/:service/scale': { needs: 'admin', kind: 'json', inConsole: true },
  'POST /services/:service/update': { needs: 'admin', kind: 'json', inConsole: true },
  'POST /services/:service/rollback': { needs: 'admin', kind: 'json', inConsole: true },
  'DELETE /services/:service': { needs: 'admin', kind: 'json' },
  'DELETE /stacks/:stack': { needs: 'admin', kind: 'json' },
  'POST /stop': { needs: 'admin', kind: 'json', inConsole: true },
  'POST /start': { needs: 'admin', kind: 'json', inConsole: true },
  'GET /stacks/:stack/history': { needs: 'read', kind: 'json', inConsole: true },
  'GET /stacks/:stack/rollback': { needs: 'read', kind: 'json', inConsole: true },
  'POST /stacks/:stack/rollback': { needs: 'admin', kind: 'json', inConsole: true },
  // The file has the values of variables.
  'GET /stacks/:stack/config': { needs: 'admin', kind: 'json', inConsole: true },
  'POST /stacks/:stack/config': { needs: 'admin', kind: 'json' },
  'POST /stacks/:stack/restore': { needs: 'admin', kind: 'operation' },
  'GET /jobs': { needs: 'read', kind: 'json' },
  'GET /jobs/:service': { needs: 'read', kind: 'json', inConsole: true },
  'POST /jobs/:service/run': { needs: 'admin', kind: 'json', inConsole: true },
  'POST /stacks/:stack/clone': { needs: 'admin', kind: 'operation' },
  'POST /stacks/:stack/drill': { needs: 'admin', kind: 'operation', inConsole: true },
  'POST /services/:service/expose': { needs: 'admin', kind: 'json' },

  // # Tasks
  'GET /tasks': { needs: 'read', kind: 'json', inConsole: true },
  'POST /tasks/:task/restart': { needs: 'admin', kind: 'json', inConsole: true },
  'POST /run': { needs: 'admin', kind: 'operation' },
  'POST /run/:service/resume': { needs: 'admin', kind: 'operation' },
  'POST /exec': { needs: 'admin', kind: 'upgrade' },
  'POST /copy': { needs: 'admin', kind: 'upgrade' },

  // # Volumes
  'GET /volumes': { needs: 'read', kind: 'json', inConsole: true },
  'GET /volumes/:volume': { needs: 'read', kind: 'json' },
  'DELETE /volumes/:volume': { needs: 'admin', kind: 'json' },
  'POST /volumes/:volume/use': { needs: 'admin', kind: 'json' },
  'POST /volumes/:volume/forget': { needs: 'admin', kind: 'json' },
  'POST /volumes/:volume/accept': { needs: 'admin', kind: 'json' },
  'POST /volumes/:volume/revert': { needs: 'admin', kind: 'json' },
  'POST /volumes/:volume/locate': { needs: 'admin', kind: 'json' },
  'POST /volumes/:volume/restore': { needs: 'admin', kind: 'operation' },
  'POST /volumes/:volume/move': { needs: 'admin', kind: 'operation', inConsole: true },
  'POST /volume-data': { needs: 'admin', kind: 'upgrade' },
  'POST /volume-move': { needs: 'admin', kind: 'upgrade' },
  'GET /backups': { needs: 'read', kind: 'json', inConsole: true },
  'GET /backups/:name': { needs: 'read', kind: 'json' },
  'GET /backups/:name/foreign': { needs: 'admin', kind: 'json' },
  'POST /backups/:name/run': { needs: 'admin', kind: 'operation', inConsole: true },
  'GET /drills': { needs: 'read', kind: 'json', inConsole: true },

  // # Configs, secrets and images
  'GET /files/:kind': { needs: 'read', kind: 'json' },
  'GET /configs/:name': { needs: 'admin', kind: 'json' },
  'POST /files': { needs: 'admin', kind: 'json' },
  'POST /files/:kind/:name/labels': { needs: 'admin', kind: 'json' },
  'DELETE /files/:kind/:name': { needs: 'admin', kind: 'json' },
  'POST /logins': { needs: 'admin', kind: 'json' },
  'GET /images': { needs: 'read', kind: 'json', inConsole: true },
  'GET /image-updates': { needs: 'read', kind: 'json', inConsole: true },
  // The question is a step of a deploy, and keeps the image from being removed.
  'GET /images/:image': { needs: 'admin', kind: 'json' },
  'POST /images/fit': { needs: 'read', kind: 'json' },
  'POST /images/prune': { needs: 'admin', kind: 'json' },
  'POST /images/:image/built': { needs: 'admin', kind: 'json' },
  'POST /image-data': { needs: 'admin', kind: 'upgrade' },

  // # Networks, DNS and domains
  'GET /networks': { needs: 'read', kind: 'json' },
  'POST /networks': { needs: 'admin', kind: 'json' },
  'GET /networks/encryption': { needs: 'read', kind: 'json' },
  'POST /networks/encryption': { needs: 'admin', kind: 'json' },
  'GET /dns': { needs: 'read', kind: 'json' },
  'GET /dns/:name': { needs: 'read', kind: 'json' },
  'GET /domains': { needs: 'read', kind: 'json', inConsole: true },
  'POST /unexpose': { needs: 'admin', kind: 'json' },
  'POST /domains/:name/certificate': { needs: 'admin', kind: 'json' },
  'POST /domains/:name/retry': { needs: 'admin', kind: 'json' },
  'GET /domain-settings': { needs: 'read', kind: 'json' },
  'POST /domain-settings': { needs: 'admin', kind: 'json' },
  'GET /zones': { needs: 'read', kind: 'json' },
  'POST /zones': { needs: 'admin', kind: 'json' },
  'DELETE /zones/:zone': { needs: 'admin', kind: 'json' },
  'POST /domains/:name/take': { needs: 'admin', kind: 'json' },
  'GET /access': { needs: 'read', kind: 'json' },
  'POST /access': { needs: 'admin', kind: 'json' },
  'DELETE /access/:name': { needs: 'admin', kind: 'json' },
  'POST /console': { needs: 'admin', kind: 'json' },
  'DELETE /console': { needs: 'admin', kind: 'json' },

  // # Alerts
  'GET /status': { needs: 'read', kind: 'json', inConsole: true },
  'POST /status/dismiss': { needs: 'admin', kind: 'json', inConsole: true },
  'GET /alerts': { needs: 'read', kind: 'json' },
  'POST /alerts/mute': { needs: 'admin', kind: 'json' },
  'GET /notify': { needs: 'read', kind: 'json', inConsole: true },
  'POST /notify': { needs: 'admin', kind: 'json' },
  'DELETE /notify/:name': { needs: 'admin', kind: 'json' },
  'POST /notify/test': { needs: 'admin', kind: 'json', inConsole: true },
  'POST /notify/pause': { needs: 'admin', kind: 'json', inConsole: true },

  // # The state as a stream
  'GET /state': { needs: 'read', kind: 'stream' },

  // # Operations
  'GET /operations': { needs: 'read', kind: 'json' },
  // The lines repeat what the operation has answered to an admin.
  'GET /operations/:operation': { needs: 'admin', kind: 'stream' },
  'POST /operations/:operation/cancel': { needs: 'admin', kind: 'json', inConsole: true },

  // # Diagnosis
  'GET /events': { needs: 'read', kind: 'stream', inConsole: true },
  'GET /usage': { needs: 'read', kind: 'json' },
  'GET /history': { needs: 'read', kind: 'json', inConsole: true },
  'GET /network': { needs: 'read', kind: 'json' },
  'GET /entry': { needs: 'read', kind: 'json' },
  'GET /inspect/:name': { needs: 'read', kind: 'json' },
  'GET /targets/:names': { needs: 'read', kind: 'json' },
  'GET /why/:target': { needs: 'read', kind: 'json', inConsole: true },
  'POST /whatif': { needs: 'read', kind: 'json', inConsole: true },
} as const satisfies { [R in keyof Routes]: Row<Routes[R]['out']> };

/** The routes whose rows have these fields. */
export type RouteWith<Fields> = {
  [R in keyof Routes]: (typeof ROUTE_TABLE)[R] extends Fields ? R : never;
}[keyof Routes];

export type Route = RouteWith<{ kind: 'json' }>;
