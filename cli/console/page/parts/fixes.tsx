/** The fixes of a problem: each with its command, and with a button if the console can send its request. */

import { useState } from 'preact/hooks';
import type { FailoverSubcommand } from '../../../../protocol/base/contract/failovers.ts';
import type { ConfirmOption } from '../../../../protocol/base/contract/findings.ts';
import type { Fix, FixRequest } from '../../../../protocol/base/contract/problems.ts';
import { API_ROUTES } from '../../../../protocol/base/contract/routes.ts';
import { describeFixEffect, mergeFixLists } from '../../../../protocol/base/words/fixes.ts';
import { restoreFailure } from '../../../base/words/end-words.ts';
import { type CallRoute, call, link } from '../connection/index.ts';
import { runOperation } from '../connection/operation.ts';
import { links } from '../frame/links.ts';
import { isLive } from '../frame/view.ts';
import { Button } from './button.tsx';
import { Command, Sentence } from './command.tsx';
import { Confirm } from './dialog.tsx';
import { FailoverButton } from './failover.tsx';
import { ConfirmPlanned, type PlanRoute } from './planned.tsx';
import { RecoverStackButton } from './recovery.tsx';

const LABELS = { fix: 'Fix', or: 'Or', and: 'And' };

const VERBS: Record<FixRequest['route'], string> = {
  'POST /failovers/:stack': 'Fail over',
  'POST /hosts/:host/availability': 'Activate',
  'POST /services/:service/rollback': 'Roll back',
  'POST /stacks/:stack/recover': 'Recover',
  'POST /stacks/:stack/restore': 'Restore',
  'POST /stacks/:stack/rollback': 'Roll back',
  'POST /start': 'Start',
  'POST /volumes/:volume/accept': 'Accept',
  'POST /volumes/:volume/restore': 'Restore',
  'POST /volumes/:volume/revert': 'Go back',
  'POST /volumes/:volume/use': 'Use this copy',
};

/** Resolves once the request has been carried out. The agent has paired the route with its input. */
async function send({ route, ...input }: FixRequest, query: ConfirmOption): Promise<void> {
  if (route !== 'POST /stacks/:stack/restore' && route !== 'POST /volumes/:volume/restore')
    return void (await call(route as CallRoute, { ...input, query } as never));
  const failure = restoreFailure(await runOperation<object>(route, input));
  if (failure) throw new Error(failure);
}

function RequestButton({ fix, request }: { fix: Fix; request: FixRequest }) {
  const [isOpen, setOpen] = useState(false);
  const verb = VERBS[request.route];
  const planRoute = `${request.route}/plan`;
  const planInput = { params: request.params, body: request.body };
  const confirm = {
    title: verb,
    verb,
    command: fix.command ?? '',
    run: (query: ConfirmOption) => send(request, query),
    isDanger: fix.loses !== null,
    onClose: () => setOpen(false),
    children: (
      <p>
        This {fix.does}. <strong>You lose {fix.loses ?? 'nothing'}.</strong>
      </p>
    ),
  };
  return (
    <>
      <Button changes="admin" onClick={() => setOpen(true)}>
        {verb}
      </Button>
      {isOpen &&
        (planRoute in API_ROUTES ? (
          <ConfirmPlanned route={planRoute as PlanRoute} input={planInput as never} {...confirm} />
        ) : (
          <Confirm {...confirm} />
        ))}
    </>
  );
}

/** Recoveries, failovers and rollbacks have their own dialogs, which show the agent's plan. */
function FixButton({ fix, request }: { fix: Fix; request: FixRequest }) {
  const { route, params, body = {} } = request;
  const { stack = '', service } = params;
  if (route === 'POST /stacks/:stack/recover') return <RecoverStackButton stack={stack} />;
  if (route === 'POST /failovers/:stack' && body['to'] === undefined)
    return <FailoverButton stack={stack} action={body['action'] as FailoverSubcommand} />;
  if (route !== 'POST /services/:service/rollback' && route !== 'POST /stacks/:stack/rollback')
    return <RequestButton fix={fix} request={request} />;
  if (!isLive.value || link.value.isReadOnly) return null;
  const query = { rollback: true, to: body['to'] as number | undefined };
  return (
    <a class="button" href={service ? links.service(service, '', query) : links.stack(stack, '', query)}>
      {VERBS[route]}
    </a>
  );
}

/** `hasButtons` is false for the problems of a stack that is not the user's. */
export function Fixes({ lists, hasButtons }: { lists: Fix[][]; hasButtons: boolean }) {
  return (
    <ol class="fixes" aria-label="Fixes">
      {mergeFixLists(lists).map(({ label, fix }) => (
        <li key={fix.command ?? fix.does}>
          <strong>{LABELS[label]}</strong>
          <div>
            {fix.command && (
              <div class="row">
                <Command words={fix.command} />
                {hasButtons && fix.request && <FixButton fix={fix} request={fix.request} />}
              </div>
            )}
            <p>
              <Sentence text={describeFixEffect(fix)} />
            </p>
          </div>
        </li>
      ))}
    </ol>
  );
}
