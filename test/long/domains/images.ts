// Images of real programs are large, so a test gives each only to the hosts that run it.
import { join } from 'node:path';
import { build } from 'rolldown';
import { type Hosts, ok } from '../../hosts/bed.ts';
import { APP_IMAGE, importProgram } from '../../hosts/public/images.ts';

/** A server of Socket.IO. */
export const CHAT_IMAGE = 'shoal/chat:test';
const PROGRAMS = join(import.meta.dirname, '../../hosts/public');

/** Narrows a bed to one host, for the functions that give an image to all hosts. */
export const onlyOn = (bed: Hosts, index: number): Hosts => ({ ...bed, hosts: () => [bed.host(index)] });

export const prepareAppImage = (bed: Hosts): Promise<void> =>
  importProgram(bed, APP_IMAGE, {
    '/node': process.execPath,
    '/app.mjs': join(PROGRAMS, 'app.mjs'),
  });

/** Adds the server as a layer to the app's image, which has Node already. */
export async function prepareChatImage(bed: Hosts): Promise<void> {
  const file = join(bed.host(1).dir, 'chat.cjs');
  const input = join(PROGRAMS, 'chat.mjs');
  await build({ input, platform: 'node', logLevel: 'silent', output: { file, format: 'cjs' } });
  for (const { index } of bed.hosts()) {
    const id = ok(await bed.docker(index, 'create', APP_IMAGE, '/node', '/chat.cjs'));
    ok(await bed.docker(index, 'cp', file, `${id}:/chat.cjs`));
    ok(await bed.docker(index, 'commit', id, CHAT_IMAGE));
    ok(await bed.docker(index, 'rm', id));
  }
}
