/** Shapes that several object types share. */
import { DOMAIN_NAME } from '../../../base/formats/route.ts';
import { LAST_DATE_MS } from '../../../base/time.ts';
import { bytes, dictionary, flag, integer, object, text } from '../../../base/wire/shape.ts';
import { PLAIN_NAMES } from '../type.ts';

export const labelsCheck = dictionary(text(4_096), 200);

/** `isFolder`: the bytes are a packed folder (`files/folder.ts`) */
export const content = object({ bytes: bytes(0, Number.POSITIVE_INFINITY), isFolder: flag });

export const moment = integer(0, LAST_DATE_MS);
export const pem = text(60_000);
export const url = text(2_000);

export const DOMAIN_NAMES = { ...PLAIN_NAMES, pattern: DOMAIN_NAME };
