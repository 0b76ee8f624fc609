/** Resolves a command's image tags to digests at their registries, so that all hosts run the same image. */

import type { Command } from '../../../protocol/base/input.ts';
import type { TagLookup, TagLookups } from '../../../protocol/views/queries/tags.ts';
import { tagsToResolve } from '../../../protocol/views/queries/tags.ts';
import type { Engine } from '../../drivers/engine/engine.ts';
import type { Core } from '../../loop/core.ts';

/** Resolves all tags at once. `login` is the one that a client of Docker's API has sent along. */
export async function resolveImageTags(
  { engine, loop }: Core & { engine: Engine },
  wanted: Command,
  login?: object,
): Promise<TagLookups> {
  const queries = loop.read((state) => tagsToResolve(state, wanted));
  const findings = queries.map(async (query): Promise<[string, TagLookup][]> => {
    const answer = await engine.readTag(query, login);
    if (!answer) return [];
    const { description: _, ...finding } = answer;
    return [[query.image, finding]];
  });
  return Object.fromEntries((await Promise.all(findings)).flat());
}
