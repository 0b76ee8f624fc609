/** The routes that do not answer with one envelope. */
import type { Routes } from './api.ts';

/** Routes that stream their answer, without an envelope. */
export const STREAMS = [
  'GET /services/:service/logs',
  'GET /events',
  'GET /state',
  'GET /operations/:operation',
] as const;
/** Routes that run an operation (agent/between/operations/operation.ts), and stream its progress. */
export const OPERATIONS = [
  'POST /deploy/replace-compose',
  'POST /restore',
  'POST /stacks/:stack/restore',
  'POST /volumes/:volume/restore',
  'POST /run',
  'POST /run/:service/resume',
  'POST /backups/:name/run',
  'POST /stacks/:stack/clone',
  'POST /stacks/:stack/drill',
  'POST /hosts/:host/drain',
  'POST /volumes/:volume/move',
] as const;
/** Routes that upgrade the connection. */
export const UPGRADES = [
  'POST /exec',
  'POST /copy',
  'POST /volume-data',
  'POST /volume-move',
  'POST /image-data',
] as const;
export type Route = Exclude<keyof Routes, (typeof STREAMS | typeof OPERATIONS | typeof UPGRADES)[number]>;
