/** The automatic updates of a service, in Chromium against real agents. Their process engine can ask no registry. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createClient } from '../../../cli/client/client.ts';
import { ensureChromium } from '../../console/chromium.ts';
import { type Bed, raiseConsole, seriousFindings } from '../../console/harness.ts';

const why = await ensureChromium(console.log);

describe.skipIf(why)('a service that follows its tag', () => {
  let bed: Bed;
  beforeAll(async () => {
    bed = await raiseConsole();
  });
  afterAll(() => bed?.close());

  it('shows its last check and what blocks it, as does its stack', async () => {
    const app = {
      Name: 'shop_app',
      Labels: { 'com.docker.stack.namespace': 'shop', 'shoal.update': 'every=1h' },
      TaskTemplate: { ContainerSpec: { Image: 'app:1', Command: ['sleep', '600'] } },
    };
    // A restore refuses nothing.
    await createClient(bed.hosts[0]!.socket).call('POST /deploy', { body: { services: [app], exact: true } });
    for (const address of ['#/services/shop_app', '#/stacks/shop']) {
      const page = await bed.open(address);
      const name = /app:1 shop_app 1h never .*pulls no images blocked .*no health check/;
      await page.getByRole('row', { name }).waitFor();
      expect(await seriousFindings(page)).toEqual([]);
    }
    expect(await bed.shoal('image', 'updates')).toMatch(/blocked: .*\nthe last check of app:1 has failed/);
    expect(bed.faults).toEqual([]);
  });
});
