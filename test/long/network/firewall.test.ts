// Finds what a host's own firewall blocks, and prints the command that opens it. Our own rules are repaired.
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { type Bed, ok, until } from '../../hosts/bed.ts';
import { running } from '../../hosts/containers.ts';
import { namesFrom } from '../../hosts/reach.ts';
import { restore } from '../../hosts/restore.ts';
import * as scene from '../../hosts/scenario.ts';
import { available } from '../../hosts/setup.ts';

const ready = available();

const SHOP = `
services:
  web: { image: shoal/web:test, deploy: { mode: global } }
`;
const GATE = `
services:
  gate:
    image: shoal/web:test
    ports: [{ target: 80, published: 9090, mode: host }]
    deploy: { placement: { constraints: ["node.hostname == h2"] } }
`;

/** A strict nftables firewall, which lets in only the hosts themselves. */
const STRICT = `
table inet guard {
  chain input {
    type filter hook input priority 0; policy drop;
    iif lo accept
    ct state established,related accept
    iifname eth0 tcp dport { 22, 7946 } accept
    iifname eth0 udp dport 7946-7947 accept
  }
  chain forward { type filter hook forward priority 0; policy drop; }
}`;

describe.skipIf(!ready.ok)('a firewall of the host', () => {
  let bed: Bed;

  const load = async (host: number, rules: string): Promise<void> => {
    ok(await bed.exec(host, ['sh', '-c', 'printf %s "$0" | nft -f -', rules]));
  };

  beforeAll(async () => {
    bed = await scene.mesh('e2e-firewall', 2);
  });
  beforeEach(() => restore(bed, { shop: SHOP }));
  afterAll(() => bed?.down());

  it('that blocks DNS questions of containers is named, and open after the commands that the doctor prints', async () => {
    const web = (await running(bed, 'shop_web')).find(({ host }) => host === 2)!;
    onTestFinished(async () => void (await bed.exec(2, ['nft', 'delete', 'table', 'inet', 'guard'])));
    await load(2, STRICT);
    await until('answers of the host warn of it', scene.HEAL_MS, async () => {
      const { stderr } = await bed.shoal(2, 'ps');
      return stderr.includes('so they find no names');
    });
    await until('nothing is left to open', scene.HEAL_MS, async () => {
      const { code, stdout } = await bed.shoal(1, 'doctor');
      for (const [, line] of stdout.matchAll(/^h2: .*?(nft insert .*)$/gm))
        ok(await bed.exec(2, ['sh', '-c', line!]));
      return code === 0;
    });
    expect(await namesFrom(bed, web, 'web')).toHaveLength(2);
  });

  it("that is reloaded deletes Docker's chains, which is reported until Docker restarts", async () => {
    await load(2, 'flush ruleset');
    await until('our own rules are back', scene.HEAL_MS, async () =>
      ok(await bed.exec(2, ['nft', 'list', 'tables'])).includes('table ip shoal'),
    );
    await scene.deploy(bed, 1, 'gate', GATE, '--detach');
    const mend = 'systemctl restart docker';
    await until('the task says why it cannot start', scene.HEAL_MS, async () =>
      ok(await bed.shoal(1, 'ps')).includes(mend),
    );
    const { stdout } = await bed.shoal(1, 'doctor');
    expect(stdout).toMatch(new RegExp(`^h2: .*chains are gone.*${mend}`, 'm'));
    expect(stdout).toContain('the restart can wait');
    ok(await bed.exec(2, ['iptables', '-P', 'FORWARD', 'DROP']));
    await until('a policy that drops is named', scene.HEAL_MS, async () =>
      (await bed.shoal(1, 'doctor')).stdout.includes('its policy still drops'),
    );
    await bed.stopEngine(2);
    await bed.startEngine(2);
    await until('the task runs', scene.HEAL_MS, async () => (await running(bed, 'gate_gate')).length === 1);
    await until('the doctor finds no fault', scene.HEAL_MS, async () => {
      const { code } = await bed.shoal(1, 'doctor');
      return code === 0;
    });
  });
});
