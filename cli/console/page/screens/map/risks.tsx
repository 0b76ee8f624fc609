/** The risks of `shoal status`, of the mesh or of one stack. */
import { useState } from 'preact/hooks';
import type { Risk } from '../../../../../protocol/base/contract/status.ts';
import { call } from '../../connection/index.ts';
import { Advice, Button, Confirm, Icon, now, Section, useCall } from '../../parts/index.ts';

/** The stream of the state has no risks, so this asks again after this time. */
const REFRESH_MS = 10_000;

export function Risks({ stack }: { stack?: string }) {
  const { data, reload } = useCall('GET /status', { query: { stack } }, [Math.floor(now.value / REFRESH_MS)]);
  const [asked, setAsked] = useState<Risk | null>(null);
  const risks = data?.risks.filter(({ isDismissed }) => !isDismissed) ?? [];
  if (risks.length === 0) return null;
  const dismiss = (name: string) =>
    call('POST /status/dismiss', { body: { name, stack, isDismissed: true } }).then(reload);
  return (
    <Section title="Risks" note="what could cause downtime or data loss if something fails">
      {risks.map((risk) => (
        <div key={risk.kind} class="risk tone-idle">
          <Icon name="warn" />
          <span>{risk.text}</span>
          <Advice text={risk.fix} />
          <Button kind="quiet" changes aria-label={`Dismiss ${risk.kind}`} onClick={() => setAsked(risk)}>
            Dismiss
          </Button>
        </div>
      ))}
      {asked && (
        <Confirm
          title="Dismiss this risk?"
          verb="Dismiss the risk"
          command={['shoal', 'status', ...(stack ? [stack] : []), '--dismiss', asked.kind]}
          run={() => dismiss(asked.kind)}
          onClose={() => setAsked(null)}
        >
          <p>The map and the status will no longer warn that {asked.text}.</p>
        </Confirm>
      )}
    </Section>
  );
}
