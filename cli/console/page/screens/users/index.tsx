/** Lists the users with their rights, and removes one. */

import { useState } from 'preact/hooks';
import type { UserInfo } from '../../../../../protocol/base/contract/users.ts';
import { call, freshness } from '../../connection/index.ts';
import {
  Button,
  type Column,
  ConfirmPlanned,
  Empty,
  Failed,
  Loading,
  listed,
  Notice,
  now,
  Page,
  Section,
  Sentence,
  State,
  Table,
  useCall,
} from '../../parts/index.ts';
import { Grants, REFRESH_MS } from './grants.tsx';

const hasExpired = ({ expiresAt }: UserInfo): boolean => Date.parse(expiresAt ?? '') <= now.value;

const COLUMNS: Column<UserInfo>[] = [
  { title: 'User', cell: ({ name }) => <strong>{name}</strong> },
  { title: 'Role', cell: (user) => (hasExpired(user) ? <State tone="warn">expired</State> : user.role) },
  { title: 'Stacks', cell: ({ role, stacks }) => (role === 'admin' ? 'all' : stacks.join(', ')) },
  {
    title: 'Domains and folders',
    isMinor: true,
    cell: ({ domains, mounts }) => [...domains, ...mounts].join(', '),
  },
  { title: 'Expires', isMinor: true, cell: ({ expiresAt }) => expiresAt?.slice(0, 10) ?? 'never' },
  { title: 'Allowed on', isMinor: true, cell: ({ hosts }) => listed(hosts) || 'no host' },
];

export function Screen() {
  const { data, error, reload } = useCall('GET /users', {}, [Math.floor(now.value / REFRESH_MS)]);
  const [asked, setAsked] = useState<string | null>(null);
  const [removed, setRemoved] = useState({ name: '', unconfirmed: [] as string[] });
  const late = removed.unconfirmed
    .filter((host) => freshness.value?.silent.includes(host))
    .map(
      (host) => `${removed.name} may still be able to log in to ${host} until that host receives the change`,
    );
  const remove = async (name: string) => {
    const answer = await call('DELETE /users/:name', { params: { name } });
    setRemoved({ name, unconfirmed: answer.data.unconfirmed });
    reload();
  };
  const button = ({ name }: UserInfo) => (
    <Button changes aria-label={`Remove ${name}`} onClick={() => setAsked(name)}>
      Remove
    </Button>
  );
  return (
    <Page title="Users">
      {[...late, ...(data?.users.length ? data.notes : [])].map((note) => (
        <Notice key={note} tone="warn">
          <Sentence text={note} />
        </Notice>
      ))}
      <Section title="People and CI jobs" note="they sign in with SSH keys">
        {error && <Failed error={error} retry={reload} />}
        {!error && !data && <Loading />}
        {data && (
          <Table
            label="Users"
            rows={data.users}
            keyOf={({ name }) => name}
            columns={[...COLUMNS, { title: '', cell: button }]}
            empty={
              <Empty
                title="No users"
                command={['shoal', 'user', 'add', 'ci', 'ci.pub', '--role', 'deploy', '--stack', 'shop']}
              />
            }
          />
        )}
      </Section>
      <Grants />
      {asked && (
        <ConfirmPlanned
          route="POST /users/:name/remove/plan"
          input={{ params: { name: asked } }}
          title={`Remove the user ${asked}?`}
          verb="Remove the user"
          isDanger
          command={['shoal', 'user', 'rm', asked]}
          run={() => remove(asked)}
          onClose={() => setAsked(null)}
        >
          <p>The user's open logs and shells are closed.</p>
        </ConfirmPlanned>
      )}
    </Page>
  );
}
