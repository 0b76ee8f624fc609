/** Warns if a removed host knows the value of a secret or a login. */
import type { StoredFile } from '../../../protocol/base/contract/files.ts';
import type { Context } from '../../connection/context.ts';

export const tellIfExposed = (context: Context, { exposedTo }: StoredFile): void => {
  if (exposedTo)
    context.tell(
      `warning: the removed host${exposedTo.length > 1 ? 's' : ''} ${exposedTo.join(', ')} had access to this same value: choose a new one`,
    );
};
