/** Shapes that several object types share. */
import { DOMAIN_NAME_PATTERN } from '../../../base/formats/route.ts';
import { MAX_DATE_MS } from '../../../base/time.ts';
import { bytes, dictionary, flag, integer, object, text } from '../../../base/wire/shape.ts';
import { PLAIN_NAME_RULE } from '../type.ts';

export const labelsShape = dictionary(text(4_096), 200);

/** `isFolder`: the bytes are a packed folder (`files/folder.ts`) */
export const fileContentShape = object({ bytes: bytes(0, Number.POSITIVE_INFINITY), isFolder: flag });

export const unixMsShape = integer(0, MAX_DATE_MS);
export const pemShape = text(60_000);
export const urlShape = text(2_000);

export const DOMAIN_NAME_RULE = { ...PLAIN_NAME_RULE, pattern: DOMAIN_NAME_PATTERN };
