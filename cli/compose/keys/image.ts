import { imageNameFault } from '../../../protocol/base/formats/image-name.ts';
import type { ServiceDraft } from '../draft.ts';
import { readText, reject } from '../read/values.ts';
import { honoured } from './key.ts';

export const readImage = honoured<ServiceDraft>((value, draft, scope) => {
  const text = readText(value, scope);
  const fault = text === undefined ? null : imageNameFault(text);
  if (fault) reject(value, scope, fault);
  // A wrong image was reported already, so it must not count as missing too.
  draft.image = text ?? '';
});

const PULL_POLICIES = new Map([
  ['always', 'always'],
  ['missing', 'missing'],
  ['if_not_present', 'missing'],
  ['never', 'never'],
  ['build', 'build'],
]);

export const readPullPolicy = honoured<ServiceDraft>((value, draft, scope) => {
  const text = readText(value, scope);
  if (text === undefined) return;
  const policy = PULL_POLICIES.get(text);
  if (policy !== undefined) draft.pullPolicy = policy;
  else if (/^(daily|weekly|every_\w+)$/.test(text))
    reject(value, scope, `${text} is not supported; use always: each deploy then checks for a new image`);
  else reject(value, scope, `expected always, missing, if_not_present or never, found '${text}'`);
});
