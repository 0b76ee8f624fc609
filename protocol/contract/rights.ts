/** Callers and their rights, and the right that each route of shoal's API needs (rule A5). */
import type { Routes } from './api.ts';

/** `read` changes nothing, and sees no secret, key, content of a file or value of a variable. `admin` may do everything. */
export type Right = 'read' | 'admin';

export interface Caller {
  /** the client's own name for itself, which events repeat and nothing checks; null: it has given none */
  name: string | null;
  right: Right;
}

/** With the value `read`, this header lowers the right of one request. No header raises a right. */
export const RIGHT_HEADER = 'x-shoal-right';
export const CALLER_HEADER = 'x-shoal-caller';
export const MOST_CALLER_CHARACTERS = 64;
export const CALLER_NAME = new RegExp(`^[ -~]{1,${MOST_CALLER_CHARACTERS}}$`);

/** The method does not decide: some GET routes give secrets, and a POST may only read. */
export const ROUTE_RIGHTS = {
  'GET /ping': 'read',
  'POST /init': 'admin',
  'POST /join': 'admin',
  'POST /invite': 'admin',
  'GET /invites': 'read',
  'POST /invites/remove': 'admin',
  'POST /leave': 'admin',
  // Even without keys, a backup has the contents of configs and the values of variables.
  'GET /backup': 'admin',
  'POST /restore': 'admin',
  'GET /hosts': 'read',
  'GET /hosts/:host': 'read',
  'POST /hosts/:host/availability': 'admin',
  'POST /hosts/:host/drain': 'admin',
  'POST /hosts/:host/labels': 'admin',
  'DELETE /hosts/:host': 'admin',

  'POST /deploy': 'admin',
  // A plan tells whether a guessed secret or variable is the stored one, and sends stored logins to registries.
  'POST /deploy/plan': 'admin',
  // The answer tells which paths exist on the hosts.
  'POST /deploy/local-files': 'admin',
  'POST /deploy/replace-compose': 'admin',
  'GET /services': 'read',
  'GET /services/:service': 'read',
  'GET /services/:service/history': 'read',
  'GET /services/:service/logs': 'read',
  'POST /services/:service/scale': 'admin',
  'POST /services/:service/update': 'admin',
  'POST /services/:service/rollback': 'admin',
  'DELETE /services/:service': 'admin',
  'DELETE /stacks/:stack': 'admin',
  'POST /stacks/:stack/restore': 'admin',

  'GET /jobs': 'read',
  'GET /jobs/:service': 'read',
  'POST /jobs/:service/run': 'admin',

  'GET /tasks': 'read',
  'POST /tasks/:task/restart': 'admin',
  'POST /run': 'admin',
  'POST /run/:service/resume': 'admin',
  'POST /exec': 'admin',
  'POST /copy': 'admin',

  'GET /volumes': 'read',
  'GET /volumes/:volume': 'read',
  'DELETE /volumes/:volume': 'admin',
  'POST /volumes/:volume/use': 'admin',
  'POST /volumes/:volume/forget': 'admin',
  'POST /volumes/:volume/locate': 'admin',
  'POST /volumes/:volume/restore': 'admin',
  'POST /volumes/:volume/move': 'admin',
  'POST /volume-data': 'admin',
  'POST /volume-move': 'admin',

  'GET /backups': 'read',
  'GET /backups/:name': 'read',
  'POST /backups/:name/run': 'admin',
  'POST /stacks/:stack/clone': 'admin',
  'POST /stacks/:stack/drill': 'admin',
  'GET /drills': 'read',

  'GET /files/:kind': 'read',
  'POST /files': 'admin',
  'POST /files/:kind/:name/labels': 'admin',
  'DELETE /files/:kind/:name': 'admin',
  'POST /logins': 'admin',

  'GET /images': 'read',
  'GET /image-updates': 'read',
  // The question is a step of a deploy, and keeps the image from being removed.
  'GET /images/:image': 'admin',
  'POST /images/fit': 'read',
  'POST /images/prune': 'admin',
  'POST /images/:image/built': 'admin',
  'POST /image-data': 'admin',

  'GET /networks': 'read',
  'POST /networks': 'admin',
  'GET /networks/encryption': 'read',
  'POST /networks/encryption': 'admin',
  'POST /objects': 'admin',
  'GET /dns': 'read',
  'GET /dns/:name': 'read',
  'GET /domains': 'read',
  'POST /services/:service/expose': 'admin',
  'POST /unexpose': 'admin',
  'POST /domains/:name/certificate': 'admin',
  'POST /domains/:name/retry': 'admin',
  'GET /domain-settings': 'read',
  'POST /domain-settings': 'admin',

  'GET /alerts': 'read',
  'GET /notify': 'read',
  'POST /notify': 'admin',
  'DELETE /notify/:name': 'admin',
  'POST /notify/test': 'admin',
  'POST /notify/pause': 'admin',

  'GET /operations': 'read',
  // The lines repeat what the operation has answered to an admin.
  'GET /operations/:operation': 'admin',
  'POST /operations/:operation/cancel': 'admin',

  'GET /state': 'read',
  'GET /events': 'read',
  'GET /usage': 'read',
  'GET /history': 'read',
  'GET /network': 'read',
  'GET /entry': 'read',
  'GET /inspect/:name': 'read',
  'GET /targets/:names': 'read',
  'GET /why/:target': 'read',
  'POST /whatif': 'read',
} as const satisfies Record<keyof Routes, Right>;
