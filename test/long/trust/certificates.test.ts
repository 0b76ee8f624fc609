// A removed host has the keys of certificates and of the ACME account, so the mesh replaces them (rule S2).
import { describe, expect, it } from 'vitest';
import { decode } from '../../../protocol/base/wire/codec.ts';
import { until } from '../../hosts/bed.ts';
import { tell } from '../../hosts/mesh.ts';
import { visit } from '../../hosts/public/visitor.ts';
import { ready, untilReady, useWorld } from '../../hosts/public/world.ts';
import { api, HEAL_MS } from '../../hosts/scenario.ts';

const NAME = 'shop.test';
const SHOP = 'services: { web: { image: shoal/web:test, deploy: { mode: global } } }';

describe.skipIf(!ready.ok)('after a removal', () => {
  const world = useWorld('removal-certificates', { shop: SHOP }, [NAME]);

  it('a certificate is ordered anew with new keys, and the old one serves until then', async () => {
    const { bed, authority } = world;
    const first = bed.host(1);
    const served = async () =>
      (await visit(first.address, `https://${NAME}/`, { ca: authority.root })).serial;
    const keys = async (): Promise<string[]> => {
      const { files = [] } = (await api(first).call('GET /backup', { query: { keys: true } })).data;
      return files
        .filter(({ kind }) => kind === 'account' || kind === 'certificate')
        .map(({ content }) => Object(decode(Buffer.from(content?.content ?? '', 'base64'))).key);
    };
    const warnings = async (): Promise<string[]> =>
      JSON.parse(await tell(first, 'secret', 'ls', '--json')).freshness.warnings;
    await tell(first, 'expose', 'shop_web', NAME, '--timeout', '3m');
    await untilReady(bed, NAME);
    const [old, oldKeys] = [await served(), await keys()];

    authority.disturb = (_, response) => Boolean(response.writeHead(503).end());
    await tell(first, 'host', 'remove', '--force', 'h3');
    expect(await warnings()).toContainEqual(expect.stringContaining(NAME));
    expect(await served()).toBe(old);
    authority.disturb = () => false;
    await until('a new certificate serves', HEAL_MS, async () => (await served().catch(() => old)) !== old);
    expect(await warnings()).not.toContainEqual(expect.stringContaining(NAME));
    expect(new Set([...oldKeys, ...(await keys())]).size).toBe(4);
  });
});
