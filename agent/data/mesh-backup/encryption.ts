/**
 * Restores the setting for encryption. No service of an encrypted mesh is restored while its traffic would be
 * plain.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { decode } from '../../../protocol/base/wire/codec.ts';
import { describeMixedEncryption } from '../../../protocol/base/words/encryption.ts';
import { ENCRYPTION_OBJECT_NAME, encryptionType } from '../../../protocol/model/objects/types/encryption.ts';
import type { LocalApi } from '../../between/operations/own-routes.ts';
import type { ApiAnswer } from '../../loop/core.ts';
import type { RestoreChange } from './change.ts';
import type { ParsedStateBackup } from './request.ts';

const CHANGE_MS = 30_000;
const LOOK_MS = 250;

export const isEncryptionChange = ({ type, name }: RestoreChange): boolean =>
  type === 'object' && name === `${encryptionType.type} ${ENCRYPTION_OBJECT_NAME}`;

export const ENCRYPTION_RESTORE_ERROR =
  "the backup's network encryption could not be restored: fix that error first, or run `shoal network encrypt off` to restore without encryption";

/**
 * Waits until the live hosts have switched to encryption. Throws a one-line error if they cannot, also in a
 * dry run.
 */
export async function restoreEncryption(
  routes: LocalApi,
  { objects = [] }: ParsedStateBackup,
  { at }: RestoreChange,
  dryRun: boolean,
): Promise<ApiAnswer<unknown>['kept']> {
  const body = encryptionType.shape(
    decode(new Uint8Array(Buffer.from(objects[at]?.content ?? '', 'base64'))),
    '',
  );
  const look = async () => (await routes.call('GET /networks/encryption')).data;
  if (dryRun) {
    const { obstacle } = await look();
    if (body.isOn && obstacle !== null) throw new Error(obstacle);
    return undefined;
  }
  const { kept } = await routes.call('POST /networks/encryption', { body });
  for (const end = performance.now() + CHANGE_MS; body.isOn; await sleep(LOOK_MS)) {
    const info = await look();
    if (info.pairs.every(({ isAway }) => isAway)) break;
    if (performance.now() > end) throw new Error(describeMixedEncryption(info));
  }
  return kept;
}
