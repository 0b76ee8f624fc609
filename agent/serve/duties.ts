/** Makes the calls to the outside that duties of the core ask for. To add a duty's call, add a line to `ACTS`. */

import type { StandbyJob } from '../../protocol/contract/standby.ts';
import type { Outcome } from '../../protocol/duties/duty.ts';
import type { BackupJob } from '../../protocol/duties/types/backup.ts';
import type { Parcel } from '../../protocol/duties/types/delivery.ts';
import type { DrillJob } from '../../protocol/duties/types/drill.ts';
import type { CheckJob } from '../../protocol/duties/types/image-check.ts';
import type { Question } from '../../protocol/whatif/trial.ts';
import { oneLineOf } from '../base/system/error-text.ts';
import { noAnswer, within } from '../base/waiting.ts';
import { askWhatIf } from '../data/standby/whatif.ts';
import { checkTag } from '../features/images/check-tag.ts';
import type { Drivers } from '../loop/loop.ts';
import type { Member } from '../member.ts';

/** `job` has the type that the duty declares. `signal` tells that its time is up. */
type Act = (member: Member, job: never, signal: AbortSignal) => Promise<Outcome>;

/** Libraries are imported on demand, so that an agent without the duty does not load them. */
const ACTS: Record<string, Act> = {
  backup: async (member, job: BackupJob, signal) =>
    (await import('../data/backups/act.ts')).actOnBackup(member, job, signal),
  delivery: async (_, { target, message }: Parcel, signal) =>
    (await import('../drivers/notify/deliver.ts')).deliver(target, message, signal),
  drill: async (member, job: DrillJob, signal) =>
    (await import('../data/clone/drill.ts')).actOnDrill(member, job, signal),
  'image-check': ({ engine }, job: CheckJob) => checkTag(engine, job),
  room: async (member, questions: Question[]) => ({ ok: true, result: await askWhatIf(member, questions) }),
  standby: async (member, job: StandbyJob) => ({
    ok: true,
    result: await (await import('../data/standby/act.ts')).act(member, job),
  }),
};

/** Makes the loop's driver. Each job is answered once: by its outcome, by its error, or when its time is up. */
export const actFor =
  (memberNow: () => Member | undefined): Drivers['duty'] =>
  ({ type, job, timeoutMs }, done) => {
    const [act, member] = [ACTS[type], memberNow()];
    if (!act || !member) return done({ ok: false, error: 'this agent cannot do it now' });
    const late = new AbortController();
    const giveUp = (): Error => {
      late.abort();
      return noAnswer(timeoutMs);
    };
    void within(act(member, job as never, late.signal), timeoutMs, giveUp)
      .catch((error): Outcome => ({ ok: false, error: oneLineOf(error) }))
      .then(done);
  };
