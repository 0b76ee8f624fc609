/** Lists what is granted to stacks, and revokes a grant. */
import { useState } from 'preact/hooks';
import type { GrantInfo } from '../../../../../protocol/base/contract/users.ts';
import { grantArgs, grantText } from '../../../../../protocol/base/formats/grants.ts';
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
  Section,
  Table,
  useCall,
} from '../../parts/index.ts';

/** The stream of the state has no users or grants, so the screen asks again after this time. */
export const REFRESH_MS = 3_000;

const COLUMNS: Column<GrantInfo>[] = [
  { title: 'Stack', cell: ({ stack }) => <strong>{stack}</strong> },
  { title: 'Kind', cell: ({ kind }) => kind },
  { title: 'Name', cell: ({ name, access }) => (access ? `${name} (${access})` : name) },
  { title: 'Used by', isMinor: true, cell: ({ usedBy }) => listed(usedBy) || 'no service' },
];
const EXAMPLE = grantArgs('grant', 'shop', [{ kind: 'secret', name: 'mail_key' }]);

const titleOf = (grant: GrantInfo): string => `Revoke ${grantText(grant)} from ${grant.stack}`;

const inputOf = ({ stack, kind, name }: GrantInfo) => ({ body: { stack, grants: [{ kind, name }] } });

export function Grants() {
  const { data, error, reload } = useCall('GET /grants', { query: {} }, [Math.floor(now.value / REFRESH_MS)]);
  const [asked, setAsked] = useState<GrantInfo | null>(null);
  const revoke = (grant: GrantInfo) => call('POST /grants/revoke', inputOf(grant)).then(reload);
  const button = (grant: GrantInfo) => (
    <Button changes="admin" aria-label={titleOf(grant)} onClick={() => setAsked(grant)}>
      Revoke
    </Button>
  );
  return (
    <Section title="Grants" note="what the deployers of a stack may use">
      {error && <Failed error={error} retry={reload} />}
      {!error && !data && <Loading />}
      {data && (
        <Table
          label="Grants"
          rows={data}
          keyOf={titleOf}
          columns={[...COLUMNS, { title: '', cell: button }]}
          empty={<Empty title="No grants" command={EXAMPLE} />}
        />
      )}
      {asked && (
        <ConfirmPlanned
          route="POST /grants/revoke/plan"
          input={inputOf(asked)}
          title={`${titleOf(asked)}?`}
          verb="Revoke the grant"
          isDanger
          command={grantArgs('revoke', asked.stack, [asked])}
          run={() => revoke(asked)}
          onClose={() => setAsked(null)}
        >
          <p>Only an admin can grant it again.</p>
        </ConfirmPlanned>
      )}
    </Section>
  );
}
