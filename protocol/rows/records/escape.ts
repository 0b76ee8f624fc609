/** Ids and groups of rows contain no '/', so texts that may contain one are escaped. */

export const escapeSlashes = (text: string): string => text.replaceAll('%', '%25').replaceAll('/', '%2f');

export const unescapeSlashes = (text: string): string => text.replaceAll('%2f', '/').replaceAll('%25', '%');
