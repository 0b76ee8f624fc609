/** The agent's calendar in virtual time. croner reads the clock for a default that these calls never use. */
import { calendar } from '../../agent/base/system/calendar.ts';
import type { CronCalendar } from '../../protocol/model/services/schedule.ts';

const STOPPED_CLOCK = new Proxy(Date, {
  construct: (target, args) => Reflect.construct(target, args.length > 0 ? args : [0]),
});

function withStoppedClock<T>(run: () => T): T {
  const before = globalThis.Date;
  globalThis.Date = STOPPED_CLOCK;
  try {
    return run();
  } finally {
    globalThis.Date = before;
  }
}

export const virtualCalendar: CronCalendar = {
  next: (...given) => withStoppedClock(() => calendar.next(...given)),
  localTime: calendar.localTime,
  fault: (...given) => withStoppedClock(() => calendar.fault(...given)),
};
