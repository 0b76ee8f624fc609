/** Resolves a command's image tags to digests at their registries, so that all hosts run the same image. */

import { type TagFinding, type TagFindings, tagsToRead } from '../../protocol/commands/pin.ts';
import type { Command } from '../../protocol/input.ts';
import type { Member } from '../member.ts';

/** Resolves all tags in parallel, each with a short timeout. */
export async function findTags({ engine, loop }: Member, wanted: Command): Promise<TagFindings> {
  const images = loop.read((state) => tagsToRead(state, wanted));
  const findings = await Promise.all(
    images.map(async (image): Promise<[string, TagFinding | null]> => [image, await engine.readTag(image)]),
  );
  return Object.fromEntries(findings.filter((entry): entry is [string, TagFinding] => entry[1] !== null));
}
