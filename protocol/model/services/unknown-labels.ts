/**
 * Finds the labels `shoal.*` that shoal does not know. They are stored like any other label, and have no
 * effect.
 */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { allLabelKeys } from '../../base/formats/access.ts';
import * as labels from '../../base/formats/labels.ts';
import { nearestName } from '../../base/text/nearest.ts';
import { rawMountsOf } from './options/mesh-socket.ts';

const { DOMAINS_LABEL, LABEL_PREFIX } = labels;
const KNOWN: string[] = Object.values(labels).filter((label) => !label.endsWith('.'));

/** The common prefix is left out of the comparison, since it would make all short labels look alike. */
const wordOf = (label: string): string => label.slice(LABEL_PREFIX.length);

/** `domain` is the natural guess, since the command is `shoal domain`. */
const LABEL_OF_WORD = new Map([
  ['domain', DOMAINS_LABEL],
  ['hostname', DOMAINS_LABEL],
  ...KNOWN.map((label) => [wordOf(label), label] as const),
]);

/** `meant` is the known label that the author most likely meant. */
export function unknownLabelsOf(spec: ServiceSpec): { key: string; meant: string | undefined }[] {
  const ofVolumes = rawMountsOf(spec).flatMap((mount) =>
    mount.Type === 'volume' ? Object.keys(mount.VolumeOptions?.Labels ?? {}) : [],
  );
  const unknown = [...allLabelKeys(spec), ...ofVolumes].filter(
    (key) => key.toLowerCase().startsWith(LABEL_PREFIX) && !KNOWN.includes(key),
  );
  return unknown.map((key) => {
    const word = nearestName(wordOf(key), LABEL_OF_WORD.keys());
    return { key, meant: word && LABEL_OF_WORD.get(word) };
  });
}
