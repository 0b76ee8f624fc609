/**
 * With `--log-level debug`, logs each stage of a task's start with the CPU time that the agent has used so
 * far. `npm run bench -- stages` makes a profile from these lines.
 */

import { decode } from '../../protocol/base/wire/codec.ts';
import type { Row } from '../../protocol/rows/records/row.ts';
import type { Log } from '../base/system/log.ts';
import type { Drivers } from './loop.ts';

export function withTracing(drivers: Drivers, log: Log): Drivers {
  const trace = (text: string, data: object): void => {
    const { user, system } = process.cpuUsage();
    log('debug', text, { ...data, cpuMs: Math.round((user + system) / 100) / 10 });
  };
  return {
    ...drivers,
    persist: (batch, done) =>
      drivers.persist(batch, (error) => {
        if (error === null) trace('rows were stored', { kind: 'stored', rows: batch.put.map(summaryOf) });
        done(error);
      }),
    engine: (op) => {
      trace('the engine is asked', { kind: 'engine-asked', op: op.op });
      drivers.engine(op);
    },
    zone: (delta) => {
      drivers.zone(delta);
      trace('names have changed', { kind: 'named' });
    },
  };
}

/** Leaves out the bodies of rows, which may contain a service's environment variables. */
const summaryOf = ({ kind, origin, body }: Row) => ({
  kind,
  origin,
  ...(kind === 'claim' && { run: Object(decode(body)).run }),
});
