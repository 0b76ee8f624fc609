/** Asks the registry for the digest of a tag that services follow, with the logins of the mesh. */
import type { ActionOutcome } from '../../../protocol/control/duties/duty.ts';
import type {
  ImageCheckAction,
  ImageCheckResult,
} from '../../../protocol/control/duties/types/image-check.ts';
import type { Engine } from '../../drivers/engine/contract.ts';

export async function actOnImageCheck(
  engine: Engine,
  { query }: ImageCheckAction,
): Promise<ActionOutcome<ImageCheckResult>> {
  const answer = await engine.readTag(query);
  if (!answer) return { ok: false, error: 'the container engine of this host cannot pull images' };
  if ('why' in answer) return { ok: false, error: answer.why };
  const { digest, platforms } = answer;
  return { ok: true, result: { digest, ...(platforms && { platforms }) } };
}
