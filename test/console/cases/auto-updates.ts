/** The automatic updates of a service. The process engine can ask no registry. */
import { expect, it } from 'vitest';
import { createClient } from '../../../cli/connection/client/client.ts';
import { type Bed, seriousFindings } from '../harness.ts';

const APP = {
  Name: 'follower_app',
  Labels: { 'com.docker.stack.namespace': 'follower', 'shoal.update': 'every=1h' },
  TaskTemplate: { ContainerSpec: { Image: 'app:1', Command: ['sleep', '600'] } },
};

export function cases(bed: () => Bed): void {
  it('shows the last check of a service that follows its tag and what blocks it, as does its stack', async () => {
    // A restore refuses nothing.
    const body = { services: [APP], exact: true };
    await createClient(bed().hosts[0]!.socket).call('POST /deploy', { body });
    for (const address of ['#/services/follower_app', '#/stacks/follower']) {
      const page = await bed().open(address);
      const name = /app:1 follower_app 1h never .*cannot pull images blocked .*no health check/;
      await page.getByRole('row', { name }).waitFor();
    }
    expect(await seriousFindings(bed().page)).toEqual([]);
    expect(await bed().shoal('image', 'updates')).toMatch(/blocked: .*\nthe last check of app:1 failed/);
    await bed().shoal('rm', '--stack', 'follower');
  });
}
