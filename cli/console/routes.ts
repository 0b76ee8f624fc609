/** The routes that the console passes on to an agent. The mesh's backup, keys, new invites and the content of files are not among them. */
import type { Routes } from '../../protocol/contract/api.ts';

export const CALLS = [
  'GET /services/:service',
  'GET /services/:service/history',
  'GET /jobs/:service',
  'POST /jobs/:service/run',
  'GET /tasks',
  'GET /why/:target',
  'GET /volumes',
  'GET /backups',
  'GET /drills',
  'GET /domains',
  'GET /images',
  'GET /image-updates',
  'GET /history',
  'GET /invites',
  'POST /invites/remove',
  'GET /notify',
  'POST /notify/test',
  'POST /notify/pause',
  'POST /whatif',
  'POST /hosts/:host/availability',
  'POST /services/:service/scale',
  'POST /services/:service/update',
  'POST /services/:service/rollback',
  'POST /tasks/:task/restart',
  'POST /operations/:operation/cancel',
] as const satisfies (keyof Routes)[];

/** Routes that answer in lines. Those that change something are operations, which end with a `result`. */
export const STREAMS = [
  'GET /services/:service/logs',
  'GET /events',
  'POST /backups/:name/run',
  'POST /stacks/:stack/drill',
  'POST /hosts/:host/drain',
  'POST /volumes/:volume/move',
] as const satisfies (keyof Routes)[];

export type CallRoute = (typeof CALLS)[number];
export type StreamRoute = (typeof STREAMS)[number];
