/** The specification of a service. The console's server hides its values until the user asks for them. */

import { useState } from 'preact/hooks';
import type { ServiceInfo } from '../../../../../protocol/base/contract/api.ts';
import type { ResourceAmount, ServiceSpec } from '../../../../../protocol/base/contract/spec.ts';
import { DONE_ON_EXIT_LABEL, RUN_POLICY_LABEL } from '../../../../../protocol/base/formats/labels.ts';
import { REDACTED_TEXT } from '../../../../../protocol/base/formats/passwords.ts';
import { isStackOfUser, restrictedUser } from '../../../../../protocol/base/formats/rights.ts';
import { formatBytes } from '../../../../../protocol/base/text/bytes.ts';
import { ON_FAILURE, orderText } from '../../../../base/words/change-effects.ts';
import { useVersions } from '../../actions/change.tsx';
import { link } from '../../connection/index.ts';
import { Age, commandLine, Facts, Failed, Loading, Section, useCall } from '../../parts/index.ts';
import { hasJobMode } from '../../parts/tones.ts';
import { Environment } from './environment.tsx';

type Pair = [name: string, value: string];

export function Settings({ service }: { service: ServiceInfo }) {
  const { id, version, wentBack, desired } = service;
  const [askedFor, askFor] = useState<string | null>(null);
  const isAsked = askedFor === id;
  const [params, changes] = [{ service: id }, [version, wentBack]];
  const { data, error, reload } = useCall('GET /services/:service', { params }, changes);
  const shown = useCall('GET /services/:service', isAsked ? { params, showsValues: true } : null, changes);
  const update = useVersions(service).data?.[0]?.details?.replacement;
  if (error) return <Failed error={error} retry={reload} />;
  if (shown.error) return <Failed error={shown.error} retry={shown.reload} />;
  if (!data) return <Loading />;
  const user = restrictedUser(link.value.user);
  if (user && !isStackOfUser(user, service.stack))
    return <p class="muted">Only admins and the users of its stack see the settings of this service.</p>;
  const { spec } = shown.data ?? data;
  const { ContainerSpec: container, Resources, RestartPolicy, Placement } = spec.TaskTemplate;
  const runs = spec.Labels?.[RUN_POLICY_LABEL];
  const mayFinish = runs !== undefined || hasJobMode(service) || spec.Labels?.[DONE_ON_EXIT_LABEL] === 'true';
  return (
    <>
      <div class="columns">
        <Section title="Container">
          <Facts
            facts={[
              ['Image', code(container.Image)],
              ['Entrypoint', code(words(container.Command))],
              ['Command', code(words(container.Args))],
              ['Directory', code(container.Dir)],
              ['User', code(container.User)],
              ['Health check', code(words(container.Healthcheck?.Test)) ?? 'defined by the image'],
              ['Limits', amountText(Resources?.Limits) || 'none'],
              ['Reserved', amountText(Resources?.Reservations)],
            ]}
          />
        </Section>
        <Section title="Running">
          <Facts
            facts={[
              [
                'Restart',
                RestartPolicy?.Condition ?? (service.schedule ? 'none' : mayFinish ? 'on-failure' : 'any'),
              ],
              ['Runs', runs],
              ['Constraints', code(Placement?.Constraints?.join(', ')) ?? 'none'],
              ['Updates', update && orderText(update, desired)],
              ['On failure', update && ON_FAILURE[update.onFailure]],
              ['Created', <Age key="created" at={data.createdAt} />],
              ['Changed', <Age key="changed" at={data.updatedAt} />],
            ]}
          />
        </Section>
      </div>
      <Environment
        service={service}
        variables={container.Env ?? []}
        isShown={shown.data !== undefined}
        setShown={(isShown) => askFor(isShown ? id : null)}
      />
      <Pairs title="Mounts" pairs={mountsOf(spec)} />
      <Pairs title="Labels" pairs={Object.entries(spec.Labels ?? {})} />
      <Pairs title="Container labels" pairs={Object.entries(container.Labels ?? {})} />
      <details class="whole-spec">
        <summary>The complete specification</summary>
        <pre>{JSON.stringify(spec, null, 2)}</pre>
      </details>
    </>
  );
}

const code = (text: string | undefined) => (text ? <code>{text}</code> : null);

const words = (list: string[] | undefined): string | undefined =>
  list?.[0] === REDACTED_TEXT ? REDACTED_TEXT : commandLine(list ?? []);

const amountText = ({ NanoCPUs, MemoryBytes, Pids }: ResourceAmount = {}): string =>
  [
    NanoCPUs && `${NanoCPUs / 1e9} CPU`,
    MemoryBytes && `${formatBytes(MemoryBytes)} memory`,
    Pids && `${Pids} processes`,
  ]
    .filter((part) => part)
    .join(', ');

/** Lists volumes, bind mounts, configs and secrets by their paths in the container. */
function mountsOf({ TaskTemplate: { ContainerSpec } }: ServiceSpec): Pair[] {
  const listAt = (key: string) => {
    const list = ContainerSpec[key];
    return Array.isArray(list) ? list.map(Object) : [];
  };
  const mounts = listAt('Mounts').map(
    ({ Type = 'volume', Source = '', Target, ReadOnly }): Pair => [
      Target,
      `${Type} ${Source}${ReadOnly ? ' (read-only)' : ''}`,
    ],
  );
  const files = ['Config', 'Secret'].flatMap((kind) =>
    listAt(`${kind}s`).map(
      (use): Pair => [use.File?.Name ?? '', `${kind.toLowerCase()} ${use[`${kind}Name`]}`],
    ),
  );
  return [...mounts, ...files];
}

function Pairs({ title, pairs }: { title: string; pairs: Pair[] }) {
  if (pairs.length === 0) return null;
  return (
    <Section title={title}>
      <dl class="pairs">
        {pairs.map(([name, value]) => (
          <div key={name}>
            <dt>{name}</dt>
            <dd>{value}</dd>
          </div>
        ))}
      </dl>
    </Section>
  );
}
