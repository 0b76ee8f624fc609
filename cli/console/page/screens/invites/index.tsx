/** Lists the invites by id, and removes one. The console never gets the text of an invite. */

import { useState } from 'preact/hooks';
import type { InviteInfo } from '../../../../../protocol/base/contract/invites.ts';
import { durationText } from '../../../../../protocol/base/text/duration-text.ts';
import { call } from '../../connection/index.ts';
import {
  Button,
  type Column,
  ConfirmPlanned,
  Empty,
  Failed,
  Loading,
  listed,
  now,
  Page,
  Section,
  Table,
  useCall,
} from '../../parts/index.ts';

/** The stream of the state has no invites, so the screen asks again after this time. */
const REFRESH_MS = 5000;

const COLUMNS: Column<InviteInfo>[] = [
  { title: 'ID', cell: ({ id }) => <strong>{id}</strong> },
  { title: 'Role', cell: ({ role, isToken }) => (isToken ? `${role} (join token)` : role) },
  { title: 'Created on', isMinor: true, cell: ({ by }) => by },
  { title: 'Expires', cell: ({ expiresAt }) => `in ${durationText(expiresAt - now.value)}` },
  { title: 'Used', cell: ({ hosts, uses }) => `${hosts.length}${uses === null ? '' : ` of ${uses}`}` },
  { title: 'Hosts', isMinor: true, cell: ({ hosts }) => hosts.join(', ') },
];

const inputOf = ({ id }: InviteInfo) => ({ body: { invites: [id] } });

export function Screen() {
  const { data, error, reload } = useCall('GET /invites', {}, [Math.floor(now.value / REFRESH_MS)]);
  const [asked, setAsked] = useState<InviteInfo | null>(null);
  const remove = (invite: InviteInfo) => call('POST /invites/remove', inputOf(invite)).then(reload);
  const button = (invite: InviteInfo) => (
    <Button changes aria-label={`Remove ${invite.id}`} onClick={() => setAsked(invite)}>
      Remove
    </Button>
  );
  return (
    <Page title="Invites">
      <Section title="Active invites" note="the invites themselves are never shown">
        {error && <Failed error={error} retry={reload} />}
        {!error && !data && <Loading />}
        {data && (
          <Table
            label="Invites"
            rows={data}
            keyOf={({ id }) => id}
            columns={[...COLUMNS, { title: '', cell: button }]}
            empty={<Empty title="No invites" command={['shoal', 'invite']} />}
          />
        )}
      </Section>
      {asked && (
        <ConfirmPlanned
          route="POST /invites/remove/plan"
          input={inputOf(asked)}
          title={`Remove the invite ${asked.id}?`}
          verb="Remove the invite"
          isDanger
          command={['shoal', 'invite', 'rm', asked.id]}
          run={() => remove(asked)}
          onClose={() => setAsked(null)}
        >
          <p>
            No more hosts can join with it. This cannot be undone.
            {asked.hosts.length > 0 &&
              ` Hosts that have already joined stay in the mesh: ${listed(asked.hosts)}.`}
          </p>
        </ConfirmPlanned>
      )}
    </Page>
  );
}
