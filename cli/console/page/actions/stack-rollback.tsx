/** Takes back the last deploy of a stack. */
import type { ConfirmOption } from '../../../../protocol/base/contract/findings.ts';
import { call, mesh } from '../connection/index.ts';
import { Age, ConfirmPlanned, Facts, Failed, Loading, listed, Notice, useCall } from '../parts/index.ts';
import { earlierProblems, followAll } from './outcomes.ts';

export function StackRollback({ stack, onClose }: { stack: string; onClose: () => void }) {
  const params = { stack };
  const { data: plan, error, reload } = useCall('GET /stacks/:stack/rollback', { params });
  const isRisky = Boolean(plan?.asks.length);
  const body = { deploy: plan?.deploy.number, force: isRisky && !plan?.loses };
  const run = async (query: ConfirmOption) => {
    const services = mesh.value?.services.filter((one) => one.stack === stack) ?? [];
    const scope = await earlierProblems(services.map(({ id }) => id));
    const answer = await call('POST /stacks/:stack/rollback', {
      params,
      query,
      body,
    });
    followAll(`stack:${stack}`, `Roll back ${stack}`, answer, answer.data.services, scope);
  };
  return (
    <ConfirmPlanned
      route="POST /stacks/:stack/rollback/plan"
      input={plan?.returns.length ? { params, body } : null}
      title={`Roll back ${stack}`}
      verb="Roll back"
      command={['shoal', 'stack', 'rollback', stack]}
      run={run}
      onClose={onClose}
      isDanger={isRisky}
    >
      {error ? <Failed error={error} retry={reload} /> : !plan && <Loading />}
      {plan && (
        <>
          <p>
            Deploy {plan.deploy.number} was made <Age at={plan.deploy.at} />.{' '}
            {plan.firstDeploy &&
              `No deploy from number ${plan.firstDeploy} on has worked, so all are undone. `}
            {plan.returns.length === 0 && 'It has nothing left to roll back.'}
          </p>
          <Facts
            facts={[
              ...plan.returns.map(({ service, changes }): [string, string] => [
                service,
                `rolls back: ${changes.join('; ')}`,
              ]),
              ...[...Map.groupBy(plan.stays, ({ service }) => service)].map(
                ([service, all]): [string, string] => [
                  `Note on ${service}`,
                  all.map(({ why }) => why).join('; '),
                ],
              ),
            ]}
          />
          {isRisky && (
            <Notice tone="warn">
              {listed(plan.asks)} would get a different image or different mounts, but the data is not rolled
              back.
            </Notice>
          )}
        </>
      )}
    </ConfirmPlanned>
  );
}
