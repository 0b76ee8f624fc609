/** The routes that the console passes on to an agent. Backups, keys, invites and the content of files are not among them. */
import type { Routes } from '../../protocol/contract/api.ts';

export const CALLS = [
  'GET /hosts/:host',
  'GET /services/:service',
  'GET /services/:service/history',
  'GET /tasks',
  'GET /why/:target',
  'GET /volumes',
  'GET /volumes/:volume',
  'GET /domains',
  'GET /images',
  'GET /usage',
  'GET /history',
  'GET /network',
  'POST /whatif',
  'POST /hosts/:host/availability',
  'POST /services/:service/scale',
  'POST /services/:service/update',
  'POST /services/:service/rollback',
  'POST /tasks/:task/restart',
  'POST /operations/:operation/cancel',
] as const;

/** Routes that answer in lines. Those that change something are operations, which end with a `result`. */
export const STREAMS = [
  'GET /services/:service/logs',
  'GET /events',
  'POST /hosts/:host/drain',
  'POST /volumes/:volume/move',
] as const;

export type CallRoute = Extract<keyof Routes, (typeof CALLS)[number]>;
export type StreamRoute = Extract<keyof Routes, (typeof STREAMS)[number]>;
