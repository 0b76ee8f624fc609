/** Why each task has its host, or has none, as in `shoal why`. */

import type { ServiceInfo } from '../../../../../protocol/base/contract/api.ts';
import type { PlacementInfo } from '../../../../../protocol/base/contract/why.ts';
import { strainText } from '../../../../../protocol/base/words/strain.ts';
import { candidateHostsOf, explainPlacement } from '../../../../../protocol/base/words/why.ts';
import { mesh } from '../../connection/index.ts';
import {
  byName,
  count,
  Empty,
  Failed,
  Loading,
  links,
  listed,
  percent,
  replaceAddress,
  Section,
  Sentence,
  State,
  TaskStatus,
  useCall,
} from '../../parts/index.ts';

/**
 * A service with more tasks is explained one task at a time, since each explanation costs the agent an
 * auction.
 */
const MAX_AT_ONCE = 12;

export function Placement({ service, task }: { service: ServiceInfo; task: string }) {
  const tasks = mesh.value?.tasks.filter(({ serviceId }) => serviceId === service.id).sort(byName) ?? [];
  const names = [...new Set(tasks.map(({ name }) => name))];
  const isFew = names.length <= MAX_AT_ONCE;
  const chosen = names.includes(task) ? task : isFew ? '' : names[0];
  const news = tasks.map(({ key, state, message }) => key + state + message).join();
  const { data, error, reload } = useCall(
    'GET /why/:target',
    { params: { target: chosen || service.name } },
    [news],
  );
  if (error) return <Failed error={error} retry={reload} />;
  if (!data) return <Loading />;
  if (names.length === 0) return <Empty title="Nothing to place">{service.name} has no tasks.</Empty>;
  return (
    <>
      <div class="placement-head">
        <p class="muted">
          Hosts are ranked by whether they have memory for the task, by how well they keep replicas apart, and
          then by their load. The figures are from the time of placement.
        </p>
        <select
          aria-label="Task"
          value={chosen}
          onChange={(event) =>
            replaceAddress(links.service(service.name, 'placement', { task: event.currentTarget.value }))
          }
        >
          {isFew && <option value="">All tasks</option>}
          {names.map((name) => (
            <option key={name} value={name}>
              {name}
            </option>
          ))}
        </select>
      </div>
      <div class="placements">
        {data.map((why) => (
          <Why key={why.task} why={why.message === service.progress ? { ...why, message: null } : why} />
        ))}
      </div>
    </>
  );
}

function Why({ why }: { why: PlacementInfo }) {
  const { task, holder, state, refused } = why;
  const reasons = Map.groupBy(refused, ({ reason }) => reason);
  return (
    <Section title={task} actions={<TaskStatus state={state} host={holder} />}>
      {explainPlacement(why).map((sentence) => (
        <p key={sentence} class="service-text">
          <Sentence text={sentence} />
        </p>
      ))}
      {candidateHostsOf(why).map((compared) => (
        <Compared key={compared.host} {...compared} />
      ))}
      {[...reasons].map(([reason, hosts]) => (
        <div key={reason} class="candidate">
          <State tone="idle">
            {listed(
              hosts.map(({ host }) => host),
              4,
            )}{' '}
            ruled out
          </State>
          <p class="muted service-text">
            <Sentence text={reason} />
          </p>
        </div>
      ))}
    </Section>
  );
}

function Compared({ host, isChosen, tasks, load, strain }: ReturnType<typeof candidateHostsOf>[number]) {
  const facts = [
    tasks !== undefined && count(tasks, 'task'),
    load && `${percent(load.cpuMille)} CPU`,
    load && `${percent(load.memoryMille)} memory`,
    strainText(strain),
  ];
  return (
    <div class="candidate">
      <State tone={isChosen ? 'ok' : 'idle'}>{`${host} ${isChosen ? 'was chosen' : 'was not chosen'}`}</State>
      <p class="muted">{facts.filter(Boolean).join(', ')}</p>
    </div>
  );
}
