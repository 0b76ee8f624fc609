/** Each label is a field group of its own. Keys of labels may contain '/', but names of groups may not. */
import { escapeSlashes, unescapeSlashes } from './escape.ts';

const PREFIX = 'label.';

export const labelGroup = (key: string): string => `${PREFIX}${escapeSlashes(key)}`;

export const isLabelGroup = (group: string): boolean => group.startsWith(PREFIX);

export const labelKeyOfGroup = (group: string): string => unescapeSlashes(group.slice(PREFIX.length));
