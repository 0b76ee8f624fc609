/** What is wrong with some services now, and the updates that are under way. */

import type { ServiceInfo } from '../../../../../protocol/base/contract/api.ts';
import type { Problem } from '../../../../../protocol/base/contract/problems.ts';
import { deferredRemovalMessage } from '../../../../../protocol/base/words/kept.ts';
import { trialText } from '../../../../base/words/trial.ts';
import { mesh } from '../../connection/index.ts';
import { Bar, Notice, now, Problems, Section, Sentence, State, useCall } from '../../parts/index.ts';

const REFRESH_MS = 5_000;

export function ProblemsOf({ services }: { services: readonly ServiceInfo[] }) {
  const names = new Set(services.map(({ name }) => name));
  const stacks = new Set(services.map(({ stack, name }) => stack ?? name));
  const isOwn = ({ type, name }: Problem['subject']): boolean =>
    type === 'stack' ? stacks.has(name) : type === 'service' && names.has(name);
  const trials = services.flatMap(({ name, update, trialEndsAt }) =>
    trialEndsAt && !update ? { service: name, endsAt: trialEndsAt } : [],
  );
  const isOnTrial = services.some(({ trialEndsAt }) => trialEndsAt);
  const query = { stack: services[0]?.stack ?? undefined };
  const status = useCall('GET /status', isOnTrial ? { query } : null, [Math.floor(now.value / REFRESH_MS)]);
  const differences = status.data?.differences?.filter(({ subject }) => names.has(subject.name));
  return (
    <>
      <Problems about={isOwn} />
      {differences?.map(({ subject, text }) => (
        <Notice key={`${subject.name} ${text}`} tone="warn">
          {text}
        </Notice>
      ))}
      {services.map(
        ({ name, kept }) =>
          kept && (
            <Notice key={name} tone="warn">
              {deferredRemovalMessage(name, kept)}
            </Notice>
          ),
      )}
      {trials.length > 0 && (
        <p class="muted">For now, {trialText(trials)}: crashes and failing paths are reported sooner.</p>
      )}
    </>
  );
}

/** True if a problem already says why the update of this service has stopped. */
export const hasUpdateProblem = ({ name }: ServiceInfo): boolean =>
  mesh.value?.troubles.some(({ kind, subject }) => kind === 'update-stopped' && subject.name === name) ??
  false;

export function Update({ service, title }: { service: ServiceInfo; title: string }) {
  const { update, progress, desired, wentBack, image, heldBackBy } = service;
  if (!update) return null;
  const updated = service.updated ?? 0;
  const [tone, word] =
    update === 'paused'
      ? (['warn', 'stopped'] as const)
      : (['busy', wentBack ? 'rolling back' : 'in progress'] as const);
  return (
    <Section title={title}>
      <div class="row">
        <State tone={tone}>{word}</State>
        {progress && !hasUpdateProblem(service) && (
          <span class="service-text">
            <Sentence text={progress} />
          </span>
        )}
      </div>
      {update === 'paused' && (
        <p class="muted">
          Tasks that the update has not reached keep their version. Roll back, or deploy a version that works.
        </p>
      )}
      {heldBackBy && !hasUpdateProblem(service) && (
        <p class="muted">
          The update continues by itself. To go ahead now, run{' '}
          <code>shoal update --allow-downtime {service.name}</code>.
        </p>
      )}
      <div class="plain-bars">
        <Bar label={image} share={updated / desired} text={`${updated} of ${desired} on this version`} />
      </div>
    </Section>
  );
}
