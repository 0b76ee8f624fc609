/** `explain`, for users and the simulator, gives the same answers as `answer`, which makes DNS packets. */
import { expect, test } from 'vitest';
import { explainDns } from '../../../protocol/network/dns/explain.ts';
import { ask, BLOG, DOMAIN, HERE, mesh, SHOP, STRANGER } from './mesh.ts';

test('`explain` and `answer` agree for every name, type and client', () => {
  const zone = mesh();
  const names = [...zone.nodes.keys(), 'nope', 'nope.web'].map((name) =>
    name ? `${name}.${DOMAIN}` : DOMAIN,
  );
  expect(names.length).toBeGreaterThan(100);
  for (const name of names)
    for (const type of ['A', 'AAAA', 'SRV', 'TXT', 'NS', 'SOA'])
      for (const client of [HERE, SHOP, BLOG, STRANGER]) {
        const said = explainDns(zone, name, type, client);
        const { rcode, answers } = ask(zone, name, type, { client, transport: 'tcp' });
        expect(`${name} ${type}: ${rcode} ${answers.length}`).toBe(
          `${name} ${type}: ${said.status} ${said.answers.length}`,
        );
        if (type === 'A')
          expect(answers.map(({ data }) => data).sort()).toEqual(said.answers.map(({ data }) => data).sort());
      }
});
