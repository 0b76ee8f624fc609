/**
 * A deploy has failed and was undone. The problem lasts until the next command, since the service does not
 * run what was deployed. It appears once for a deploy and stack, at a service that has caused the failure.
 */

import type { State } from '../../base/state.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { rollbackFix } from '../../base/words/rollback.ts';
import { serviceNamed, stackServices } from '../../model/services/find.ts';
import type { Service } from '../../model/services/read.ts';
import { askedRelease } from '../../model/services/releases/list.ts';
import { hasBegun } from '../../model/services/releases/record.ts';
import { withSetup } from '../../model/services/releases/setup.ts';
import { allSourcesOf, allWrittenSourcesOf } from '../../model/volumes/of-slot.ts';
import { isDeployRolledBack } from '../queries/deploys.ts';
import { describeVolumesOf } from '../queries/hidden-writes.ts';
import type { ServiceReport } from '../queries/services.ts';
import { DEPLOY_AGAIN_FIX, type ProblemCheck } from './finding.ts';
import { rollbackOffer } from './rollback-offer.ts';

export const rolledBackProblem: ProblemCheck<ServiceReport> = (state, { service, info }) => {
  const { back, auto } = service;
  const { verdict, deploy, isNew, stamp } = back?.from ?? {};
  if (!back || info.update === 'paused' || (verdict && !verdict.isCause)) return null;
  // The job that a release has waited for has a problem of its own.
  if (
    back.from &&
    !hasBegun(back.from) &&
    service.dependsOn.some((one) => hasFailedDeploy(state, one.service))
  )
    return null;
  const causes = (service.stack === null ? [] : stackServices(state, service.stack)).filter(
    (one) => verdict && one.back?.from?.id === back.from?.id && one.back?.from?.verdict?.isCause,
  );
  // A release that has only waited for the real cause has not begun.
  const first = causes.find((one) => hasBegun(one.back!.from!)) ?? causes[0] ?? service;
  if (first.id !== service.id || (deploy && isDeployRolledBack(state, service.stack ?? '', back.from!.id)))
    return null;
  const isAutomatic = deploy ? deploy.kind === 'automatic' : auto?.stamp === stamp;
  const rolled = `shoal ${info.update === null ? 'has rolled' : 'is rolling'} it back to the previous version`;
  const offer = rollbackOffer(state, service);
  // The service itself is back already, so a rollback mends nothing: it only takes the others back.
  const rollback = offer?.type === 'stack' ? offer : null;
  return {
    kind: 'rolled-back',
    severity: 'warning',
    text: isNew
      ? `the new service ${info.name} has failed`
      : `the ${isAutomatic ? 'automatic ' : ''}update of ${info.name} has failed`,
    cause: back.why || null,
    done: `${isNew ? 'shoal has stopped it' : rolled}${isAutomatic ? ', and does not try this image again' : ''}${describeLeftWrites(state, service)}`,
    fixes: rollback ? [DEPLOY_AGAIN_FIX, rollbackFix(rollback)] : [DEPLOY_AGAIN_FIX],
    ...(rollback && { rollback }),
    command: shoalCommand('history', info.name),
  };
};

/** The failed version may have served from other volumes or folders for a while (rule D20). */
function describeLeftWrites(state: State, { spec, back }: Service): string {
  const failed = back?.from;
  const written = failed && hasBegun(failed) ? allWrittenSourcesOf(withSetup(spec, failed)) : [];
  const left = written.filter((source) => !allSourcesOf(spec).includes(source));
  if (left.length === 0) return '';
  return `; any writes to ${describeVolumesOf(state, left)} stay on disk, but are no longer mounted`;
}

const hasFailedDeploy = (state: State, name: string): boolean =>
  askedRelease(serviceNamed(state, name)?.releases ?? [])?.verdict?.isCause === true;
