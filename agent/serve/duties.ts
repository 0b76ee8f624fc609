/**
 * Makes the calls to the outside that duties of the core ask for. To add a duty's call, add a line to `ACTS`.
 */

import type { StandbyAction } from '../../protocol/base/contract/standby.ts';
import type { HostId } from '../../protocol/base/identity.ts';
import type { ActionOutcome } from '../../protocol/control/duties/duty.ts';
import type { BackupAction } from '../../protocol/control/duties/types/backup.ts';
import type { DeliveryAction } from '../../protocol/control/duties/types/delivery.ts';
import type { DrillAction } from '../../protocol/control/duties/types/drill.ts';
import type { ImageCheckAction } from '../../protocol/control/duties/types/image-check.ts';
import type { PublicDnsAction } from '../../protocol/control/duties/types/public-dns.ts';
import type { RepoTestAction } from '../../protocol/control/duties/types/repository.ts';
import type { TestVisitAction } from '../../protocol/control/duties/types/visit.ts';
import type { WhatIfScenario } from '../../protocol/control/whatif/scenario.ts';
import { withConsoleLinks } from '../../protocol/network/domains/access/console.ts';
import type { TagQuery } from '../../protocol/views/queries/tags.ts';
import { oneLineOf } from '../base/system/error-text.ts';
import { timeoutError, withTimeout } from '../base/waiting.ts';
import { askCpuLoads } from '../between/calls/load.ts';
import type { OperationsContext } from '../between/operations/mesh.ts';
import type { BackupContext } from '../data/backups/request.ts';
import type { CloneStepContext } from '../data/clone/steps.ts';
import type { StandbyContext } from '../data/standby/open.ts';
import { askWhatIf, type WhatIfContext } from '../data/standby/whatif.ts';
import { actOnDomainVisit } from '../features/domains/visit.ts';
import { actOnImageCheck } from '../features/images/check-tag.ts';
import type { Drivers } from '../loop/loop.ts';

type Parts = BackupContext & CloneStepContext & OperationsContext & StandbyContext & WhatIfContext;

/** `action` has the type that the duty declares. `signal` tells that its time is up. */
type Act = (member: Parts, action: never, signal: AbortSignal) => Promise<ActionOutcome>;

/** Libraries are imported on demand, so that an agent without the duty does not load them. */
const ACTS: Record<string, Act> = {
  autoscale: async (member, hosts: HostId[]) => ({ ok: true, result: await askCpuLoads(member, hosts) }),
  backup: async (member, action: BackupAction, signal) =>
    (await import('../data/backups/act.ts')).actOnBackup(member, action, signal),
  delivery: async ({ loop }, { target, message }: DeliveryAction, signal) =>
    (await import('../drivers/notify/deliver.ts')).deliverAlert(
      target,
      loop.read((state) => withConsoleLinks(state, message)),
      signal,
    ),
  drill: async (member, action: DrillAction, signal) =>
    (await import('../data/clone/drill.ts')).actOnDrill(member, action, signal),
  'drill-remains': async (member, action: DrillAction) =>
    (await import('../data/clone/drill.ts')).removeDrillLeftovers(member, action),
  expiry: async (member, names: string[]) =>
    (await import('../data/expired.ts')).deleteExpiredVolumes(member, names),
  'image-check': ({ engine }, action: ImageCheckAction) => actOnImageCheck(engine, action),
  'newer-image': async ({ engine }, query: TagQuery) => ({ ok: true, result: await engine.readTag(query) }),
  'public-dns': async (member, action: PublicDnsAction) =>
    (await import('../features/domains/zones/act.ts')).actOnPublicDns(member, action),
  repository: async (member, action: RepoTestAction, signal) =>
    (await import('../data/backups/trial.ts')).actOnRepoTest(member, action, signal),
  room: async (member, questions: WhatIfScenario[]) => ({
    ok: true,
    result: await askWhatIf(member, questions, { isForAlert: true }),
  }),
  visit: async (_, action: TestVisitAction) => ({ ok: true, result: await actOnDomainVisit(action) }),
  standby: async (member, action: StandbyAction) => ({
    ok: true,
    result: await (await import('../data/standby/act.ts')).actOnStandby(member, action),
  }),
};

/**
 * Makes the loop's driver. Each action is answered once: by its outcome, by its error, or when its time is
 * up.
 */
export const createDutyDriver =
  (memberNow: () => Parts | undefined): Drivers['duty'] =>
  ({ type, action, timeoutMs }, done) => {
    const [act, member] = [ACTS[type], memberNow()];
    if (!act || !member) return done({ ok: false, error: 'the agent cannot perform this action right now' });
    const late = new AbortController();
    const giveUp = (): Error => {
      late.abort();
      return timeoutError(timeoutMs);
    };
    void withTimeout(act(member, action as never, late.signal), timeoutMs, giveUp)
      .catch((error): ActionOutcome => ({ ok: false, error: oneLineOf(error) }))
      .then(done);
  };
