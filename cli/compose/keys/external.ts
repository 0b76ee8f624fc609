/** Reads `external` of a network, volume, config or secret, which exists outside of the file. */
import { isNull, readFlag, readText } from '../read/values.ts';
import { field, honoured, type Key, readKeys } from './key.ts';

interface External {
  external?: boolean;
  name?: string;
}

export const readExternal: Key<External> = honoured((value, draft, scope) => {
  if (value.kind === 'map') {
    // Older files give the name here: `external: {name: proxy}`.
    const inner: External = {};
    readKeys({ name: field<External, 'name'>('name', readText) }, value, inner, scope);
    Object.assign(draft, { ...inner, ...draft, external: true });
  } else if (!isNull(value)) {
    const isExternal = readFlag(value, scope);
    if (isExternal !== undefined) draft.external = isExternal;
  }
});
