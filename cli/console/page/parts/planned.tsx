/** The confirmation of a change that shows the agent's dry run of it. */
import { useEffect, useRef, useState } from 'preact/hooks';
import type { ApiRouteWith } from '../../../../protocol/base/contract/routes.ts';
import { type ChangeEffect, changeEffects } from '../../../base/words/change-effects.ts';
import type { InputOf } from '../connection/index.ts';
import { Button } from './button.tsx';
import { Sentence } from './command.tsx';
import { Confirm, type ConfirmProps } from './dialog.tsx';
import { Loading } from './empty.tsx';
import { Icon } from './icon.tsx';
import { Notice } from './state.tsx';
import { Facts } from './table.tsx';
import { useCall } from './use-call.ts';
import { messageOf } from './words.ts';

export type PlanRoute = ApiRouteWith<{ isPlan: true }>;

/** A dry run waits for a pause in the typing. */
const TYPING_MS = 400;
/** The dry run is repeated this often, since the mesh changes while the dialog is open. */
const REFRESH_MS = 5_000;

interface PlannedProps<R extends PlanRoute> extends Omit<ConfirmProps, 'asked'> {
  route: R;
  /** null while the dialog's fields describe no change */
  input: InputOf<R> | null;
  /** true: the children show another dry run, so the button works without `input` */
  hasOwnPlan?: boolean;
}

const EffectText = ({ text, hurts }: ChangeEffect) => (
  <span class={hurts ? 'effect-hurts' : ''}>
    {hurts && <Icon name="warn" />}
    <Sentence text={text} />
  </span>
);

function usePlan<R extends PlanRoute>(route: R, input: InputOf<R> | null) {
  const wanted = JSON.stringify(input);
  const [asked, setAsked] = useState(input);
  useEffect(() => {
    const timer = setTimeout(() => setAsked(input), TYPING_MS);
    return () => clearTimeout(timer);
  }, [wanted]);
  const { data, error, isLoading, reload } = useCall<PlanRoute>(route, asked as never);
  const mayAskRegistry = Object(input?.body).image !== undefined;
  // The agent records each request that a user may not make as an event.
  const isRepeated = !mayAskRegistry && Object(error).code !== 'NOT_ALLOWED';
  useEffect(() => {
    const timer = isRepeated ? setTimeout(reload, REFRESH_MS) : undefined;
    return () => clearTimeout(timer);
  }, [data, error]);
  return JSON.stringify(asked) === wanted
    ? { plan: data, error, isLoading, retry: isRepeated ? null : reload }
    : {};
}

/** The button works only while the dry run of the present input is shown, and that was not refused. */
export function ConfirmPlanned<R extends PlanRoute>({
  route,
  input,
  hasOwnPlan = false,
  children,
  ...confirm
}: PlannedProps<R>) {
  const { plan, error, isLoading, retry } = usePlan(route, input);
  // The last plan stays while the next one loads, so that the buttons keep their place.
  const last = useRef(plan);
  last.current = error || !input ? undefined : (plan ?? last.current);
  const effects = last.current ? changeEffects(last.current) : [];
  const findings = last.current?.findings ?? [];
  return (
    <Confirm
      {...confirm}
      asked={findings.filter(({ level }) => level === 'ask')}
      isReady={(hasOwnPlan || plan !== undefined) && confirm.isReady !== false}
      isDanger={confirm.isDanger === true || effects.some(({ hurts }) => hurts)}
    >
      {children}
      {isLoading && !error && !last.current && <Loading />}
      {last.current && (
        <div class="effects" aria-busy={!plan}>
          <Facts
            facts={effects.map((effect) => [effect.subject, <EffectText key={effect.subject} {...effect} />])}
          />
          {findings
            .filter(({ level }) => level !== 'ask')
            .map(({ text }) => (
              <p key={text} class="muted">
                <Sentence text={`Note: ${text}`} />
              </p>
            ))}
        </div>
      )}
      {error && (
        <Notice tone="bad">
          <div class="outcome">
            <span>
              <Sentence text={messageOf(error)} />
            </span>
            {retry && (
              <Button disabled={isLoading} onClick={retry}>
                Try again
              </Button>
            )}
          </div>
        </Notice>
      )}
    </Confirm>
  );
}
