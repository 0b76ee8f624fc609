/**
 * A service with data gets no new image merely because a tag has moved, and an application never stays old
 * after a deploy that succeeds (rule N4).
 */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { type Member, type Tag, tagsMesh } from '../unit/mesh/moving-tags.ts';

const [OFFICIAL, PUBLIC] = ['postgres:17', 'team/public:stable'] as const;
const TAGS: Tag[] = [OFFICIAL, PUBLIC, 'team/private:stable'];
const tag = fc.constantFrom(...TAGS);
const member = fc.record<Member>({
  tag,
  hasData: fc.boolean(),
  isGlobal: fc.boolean(),
  policy: fc.constantFrom(undefined, undefined, undefined, 'always', 'missing'),
});
const step = fc.record({
  pushed: fc.subarray(TAGS),
  /** the image of another processor was rebuilt */
  reindexed: fc.subarray(TAGS),
  isEdited: fc.boolean(),
  pullsFirst: fc.constantFrom(false, false, false, true),
  pull: fc.constantFrom(undefined, undefined, undefined, 'always' as const, 'missing' as const),
  confirm: fc.constantFrom(undefined, 'all'),
});

const isLookedUp = (file: readonly Member[], wanted: Tag): boolean =>
  file.some((one) => one.tag === wanted && one.policy !== 'missing');

it('a deploy changes the image of a service with data only if somebody has asked for that', async () => {
  const members = fc.array(member, { minLength: 1, maxLength: 4 });
  const law = fc.property(members, fc.array(step, { minLength: 1, maxLength: 4 }), (file, steps) => {
    const { registry, deploy, pullImages, digests } = tagsMesh(file);
    let edits = 0;
    const pulled = new Map<number, string>();
    for (const { pushed, reindexed, isEdited, pullsFirst, pull, confirm } of steps) {
      for (const one of pushed) registry.push(one);
      for (const one of reindexed) registry.reindex(one);
      if (pullsFirst) pullImages();
      for (const [at, one] of file.entries())
        if (pullsFirst && isLookedUp(file, one.tag)) pulled.set(at, registry.digestOf(one.tag));
      if (isEdited) edits += 1;
      const before = digests();
      const chosen = before.map((digest, at) => pulled.get(at) ?? digest);
      const { failure } = deploy({ pull, confirm }, edits);
      const given = file.map((one) => ({ ...one, policy: pull ?? one.policy }));
      const isOpen = ({ tag, hasData, policy }: Member, at: number) =>
        hasData && !policy && tag === PUBLIC && !registry.isCurrent(tag, chosen[at]);
      expect(failure?.kind).toBe(given.some(isOpen) ? 'moved-tag' : undefined);
      if (failure) expect(digests()).toEqual(before);
      for (const [at, { tag, hasData, policy }] of failure ? [] : given.entries()) {
        const now = digests()[at];
        const peers = given.filter((one) => one.tag === tag && one.hasData);
        const keeps = (one: Member) => one.policy === 'missing' || (!one.policy && tag === OFFICIAL);
        if (!isLookedUp(given, tag)) expect(now).toBe(before[at]);
        else if (policy === 'always' || peers.length === 0) expect(now).toBe(registry.digestOf(tag));
        else if (hasData && keeps(given[at]!)) expect(now).toBe(chosen[at]);
        else if (hasData || !peers.some(keeps)) expect(registry.isCurrent(tag, now)).toBe(true);
        else if (peers.every(keeps)) expect(now).toBe(chosen[at]);
        const isStill = hasData && policy !== 'always' && registry.isCurrent(tag, chosen[at]);
        if (isStill) expect([chosen[at], before[at]]).toContain(now);
        if (isLookedUp(given, tag)) pulled.delete(at);
      }
    }
  });
  await fc.assert(law, { numRuns: 40 });
}, 120_000);

it('that also holds for the data of a removed stack, for as long as the data exists', async () => {
  const round = fc.record({
    pushed: fc.subarray(TAGS, { minLength: 1 }),
    pulls: fc.constantFrom('never', 'never', 'before the removal', 'after the removal'),
    deletesData: fc.constantFrom(false, false, false, true),
    pull: fc.constantFrom(undefined, undefined, undefined, 'always' as const, 'missing' as const),
  });
  const members = fc.array(member, { minLength: 1, maxLength: 3 });
  const law = fc.property(members, fc.array(round, { minLength: 1, maxLength: 2 }), (file, rounds) => {
    const { registry, deploy, give, pullImages, deleteVolumes, digests } = tagsMesh(file);
    for (const { pushed, pulls, deletesData, pull } of rounds) {
      const before = digests();
      for (const one of pushed) registry.push(one);
      if (pulls === 'before the removal') pullImages();
      give({ command: 'removeStack', stack: 'shop' });
      if (pulls === 'after the removal') pullImages();
      if (deletesData) deleteVolumes();
      const isPulled = (tag: Tag) =>
        pulls === 'before the removal' ? isLookedUp(file, tag) : pulls !== 'never';
      const newest = file.map(({ tag }) => registry.digestOf(tag));
      const chosen = file.map(({ tag }, at) => (deletesData || isPulled(tag) ? newest[at] : before[at]));
      const given = file.map((one) => ({ ...one, policy: pull ?? one.policy }));
      const isOpen = ({ tag, hasData, policy }: Member, at: number) =>
        hasData && !policy && tag === PUBLIC && chosen[at] !== newest[at];
      const keeps = ({ tag, policy }: Member) => policy === 'missing' || (!policy && tag === OFFICIAL);
      const { failure } = deploy({ pull });
      expect(failure?.kind).toBe(given.some(isOpen) ? 'moved-tag' : undefined);
      if (failure) return;
      for (const [at, one] of given.entries()) {
        const peers = given.flatMap((peer, its) =>
          peer.hasData && peer.tag === one.tag && keeps(peer) && chosen[its] !== newest[its]
            ? [chosen[its]]
            : [],
        );
        if (one.hasData) expect(digests()[at]).toBe(keeps(one) ? chosen[at] : newest[at]);
        else
          expect(peers.length > 0 && one.policy !== 'always' ? peers : [newest[at]]).toContain(digests()[at]);
      }
    }
  });
  await fc.assert(law, { numRuns: 40 });
}, 120_000);
