// All stand-in images at once, as `npm run hosts -- up --apps` loads them.
import { afterAll, describe, expect, it } from 'vitest';
import { ALL_APPS, APPS } from '../../hosts/apps/recipes.ts';
import { type Bed, ok, raiseBed } from '../../hosts/bed.ts';
import { available } from '../../hosts/setup.ts';

describe.skipIf(!available().ok)('the stand-in images', () => {
  let bed: Bed | undefined;

  afterAll(() => bed?.down());

  it('load together, also those that share their files, and each tag starts a container', async () => {
    bed = await raiseBed({ name: 'long-all-apps', hosts: 1, apps: ALL_APPS });
    for (const tag of ALL_APPS.flatMap((app) => APPS[app].tags)) {
      const ran = await bed.docker(1, 'run', '--rm', '--network=none', '--entrypoint=echo', tag, tag);
      expect(ok(ran)).toBe(tag);
    }
  });
});
