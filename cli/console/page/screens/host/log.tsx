/** The log of a host's agent or proxy, which only admins may read. */
import { useState } from 'preact/hooks';
import type { HostInfo } from '../../../../../protocol/base/contract/api.ts';
import { restrictedUser } from '../../../../../protocol/base/formats/rights.ts';
import { link } from '../../connection/index.ts';
import { Section } from '../../parts/index.ts';
import { Logs } from '../logs/logs.tsx';
import { Choice } from '../streams/controls.tsx';

export function HostLog({ host }: { host: HostInfo }) {
  const [source, setSource] = useState('');
  const { isReadOnly, user } = link.value;
  if (isReadOnly || restrictedUser(user) || host.state === 'left') return null;
  const choice = (
    <Choice
      label="Log of"
      value={source}
      options={[
        ['', 'Agent'],
        ['proxy', 'Proxy'],
      ]}
      onChange={setSource}
    />
  );
  return (
    <Section title="Log" actions={choice}>
      <Logs of={{ host: host.id, proxy: source === 'proxy' }} />
    </Section>
  );
}
