/**
 * The automatic updates of some services: when their tags were checked, and what becomes of the newest
 * digests.
 */
import type { ServiceInfo } from '../../../../../protocol/base/contract/api.ts';
import type { AutoUpdateInfo } from '../../../../../protocol/base/contract/auto-update.ts';
import { formatInterval } from '../../../../../protocol/base/formats/auto-update.ts';
import { imageWithShortDigest } from '../../../../../protocol/base/formats/image-name.ts';
import { Age, now, Section, Sentence, State, Table, type Tone, useCall } from '../../parts/index.ts';

const REFRESH_MS = 5_000;

const TONES: Record<AutoUpdateInfo['state'], Tone> = {
  unchecked: 'idle',
  current: 'ok',
  waiting: 'idle',
  updating: 'busy',
  refused: 'warn',
  blocked: 'warn',
};

const Line = ({ text }: { text: string | null }) =>
  text === null ? null : (
    <p class="service-text">
      <Sentence text={text} />
    </p>
  );

export function AutoUpdatesOf({ services }: { services: readonly ServiceInfo[] }) {
  const { data = [] } = useCall('GET /image-updates', {}, [Math.floor(now.value / REFRESH_MS)]);
  const rows = data.filter((one) => services.some(({ name }) => one.services.includes(name)));
  if (rows.length === 0) return null;
  return (
    <Section title="Automatic updates" note="A digest that has failed or was rolled back is not tried again">
      <Table
        label="Automatic updates"
        rows={rows}
        keyOf={({ image }) => image}
        columns={[
          {
            title: 'Newest image',
            cell: ({ image, digest }) => (
              <code class="service-text">{imageWithShortDigest(digest ? `${image}@${digest}` : image)}</code>
            ),
          },
          { title: 'Services', cell: (one) => one.services.join(', ') },
          { title: 'Every', cell: ({ everyMs }) => formatInterval(everyMs) },
          {
            title: 'Checked',
            cell: ({ checkedAt, error }) => (
              <>
                {checkedAt ? <Age at={checkedAt} /> : 'never'}
                <Line text={error && `The last check has failed: ${error}`} />
              </>
            ),
          },
          {
            title: 'State',
            cell: ({ state, message }) => (
              <>
                <State tone={TONES[state]}>{state}</State>
                <Line text={message} />
              </>
            ),
          },
        ]}
      />
    </Section>
  );
}
