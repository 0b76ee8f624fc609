/** `shoal rollback --to` refuses a version whose built image is gone (rule N22). */
import { expect, it } from 'vitest';
import { refuseGoneImage } from '../../cli/commands/rollback.ts';
import type { Context } from '../../cli/connection/context.ts';

function rollback(ids: string[], silent: string[] = []): Promise<void> {
  const history = [{ number: 1, current: false, image: 'app:a', builtId: 'sha256:a' }];
  const images = { images: ids.map((id) => ({ id, names: [] })), silent };
  const call = async (route: string) => ({ data: route === 'GET /images' ? images : history });
  return refuseGoneImage({ call } as unknown as Context, 'app', 1);
}

it('refuses only if all hosts say that they lack the image', async () => {
  await expect(rollback([])).rejects.toThrow('no host has app:a, the built image of version 1');
  await expect(rollback(['sha256:a'])).resolves.toBeUndefined();
  await expect(rollback([], ['h2'])).resolves.toBeUndefined();
});
