/**
 * Finds an image of a running service for which the registry gave no digest (rule N4). Otherwise only a part
 * of a new release would run.
 */

import { failure } from '../../base/failures/errors.ts';
import { familiarImageName } from '../../base/formats/image-name.ts';
import { PULL_POLICY_LABEL } from '../../base/formats/labels.ts';
import type { State } from '../../base/state.ts';
import type { ImageTagUse } from '../../views/queries/tags.ts';
import { keepsSameTag, whenDigestRequired } from '../../views/queries/tags.ts';
import type { Change, GuardFault } from './change.ts';

export function unresolvedTagGuard(
  state: State,
  { origin, facts = {}, replacesCompose }: Change,
): GuardFault[] {
  const tags = new Map(Object.entries(facts.tags ?? {}));
  const failed = (facts.tagUses ?? []).flatMap((use) => {
    const finding = tags.get(use.image);
    if (!finding || !('why' in finding)) return [];
    const need = whenDigestRequired(state, use);
    const willDo = finding.isLocal || (use.policy === 'missing' && finding.isPresent);
    // A Compose container that this deploy replaces counts as the present release, if its host has the image.
    const hasRelease = need === 'unlessLocal' || (replacesCompose && !use.held && finding.isPresent);
    return need === 'always' || (hasRelease && !willDo) ? [{ ...use, why: finding.why }] : [];
  });
  const [first] = failed;
  if (!first) return [];
  const others = [...new Set(failed.map(({ image }) => familiarImageName(image)))].slice(1);
  const also = others.length > 0 ? `, nor for ${others.join(', ')}` : '';
  const fault = `the registry returned no digest for ${familiarImageName(first.image)} of ${first.service} (${first.why})${also}`;
  return [
    failure('REGISTRY_FAILED', `nothing was changed: ${fault}; ${wayOut(failed, origin === 'docker')}`),
  ];
}

function wayOut(failed: readonly ImageTagUse[], isDockers: boolean): string {
  const missing = isDockers
    ? `give the service the label ${PULL_POLICY_LABEL}=missing`
    : 'add `--pull missing` or write `pull_policy: missing`';
  if (failed.every((use) => !use.held || keepsSameTag(use)))
    return `try again, or ${missing} if the current version will do`;
  if (failed.some(({ policy }) => policy === 'missing'))
    return 'correct the tag, try again, or load the image on the hosts, including this one';
  return `correct the tag or try again; if the hosts already have the image, ${missing}`;
}
