/** The bids and refusals behind the place of each task, as `shoal why` has them. */

import type { ServiceInfo } from '../../../../../protocol/base/contract/api.ts';
import type { WhyInfo } from '../../../../../protocol/base/contract/why.ts';
import { strainText } from '../../../../../protocol/base/words/strain.ts';
import { mesh } from '../../connection/index.ts';
import {
  Bar,
  byName,
  count,
  Empty,
  Failed,
  Loading,
  links,
  listed,
  replaceAddress,
  Section,
  Sentence,
  State,
  TaskStatus,
  useCall,
} from '../../parts/index.ts';

/** A service with more tasks is explained one task at a time, since each explanation costs the agent an auction. */
const MAX_AT_ONCE = 12;
const BEST_SCORE = 1e6;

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
          then by their strain and load. The highest score wins. The scores are from the time of placement.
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

function Why({ why }: { why: WhyInfo }) {
  const { task, holder, state, message, decidedBy, bids, refused, loads } = why;
  const reasons = Map.groupBy(refused, ({ reason }) => reason);
  const quiet = loads
    .map(({ host }) => host)
    .filter((host) => ![...bids, ...refused].some((one) => one.host === host));
  return (
    <Section
      title={task}
      note={holder && `on ${holder}`}
      actions={<TaskStatus state={state} host={holder} />}
    >
      {message && (
        <p class="service-text">
          <Sentence text={message} />
        </p>
      )}
      {decidedBy && <p class="service-text">{decidedBy.text}.</p>}
      {bids
        .toSorted((a, b) => b.score - a.score)
        .map((bid) => (
          <Bid key={`${bid.host} ${bid.term}`} bid={bid} load={loads.find(({ host }) => host === bid.host)} />
        ))}
      {bids.length === 0 && <p class="muted">No host has offered to run it.</p>}
      {[...reasons].map(([reason, hosts]) => (
        <div key={reason} class="refusal">
          <State tone="idle">
            {listed(
              hosts.map(({ host }) => host),
              4,
            )}{' '}
            refused
          </State>
          <p class="muted service-text">
            <Sentence text={reason} />
          </p>
        </div>
      ))}
      {bids.length > 0 && quiet.length > 0 && (
        <p class="muted bid-detail">
          {listed(quiet, 6)} did not offer to run it, since hosts let better-ranked hosts go first.
        </p>
      )}
    </Section>
  );
}

const share = (score: number): string => (score / BEST_SCORE).toFixed(3);

function Bid({ bid, load }: { bid: WhyInfo['bids'][number]; load: WhyInfo['loads'][number] | undefined }) {
  const { host, score, won, parts = [] } = bid;
  const had =
    load?.load && `had ${count(load.tasks, 'task')} and ${Math.round(load.load.cpuMille / 10)} % CPU`;
  const strain = strainText(load?.strain);
  const terms = parts.map((part) => `${part.name}\u00a0${share(part.score)}`).join(' + ');
  return (
    <div class={won ? 'plain-bars bid' : 'plain-bars bid is-lost'}>
      <Bar
        label={`${host} ${won ? 'was chosen' : 'was not chosen'}`}
        share={score / BEST_SCORE}
        text={share(score)}
      />
      <p class="muted bid-detail">{terms || had}</p>
      {strain && (
        <p class="muted bid-detail">
          {host} was {strain}.
        </p>
      )}
    </div>
  );
}
