import { Option } from 'commander';
import { PULL_CHOICES } from '../../../protocol/base/contract/spec.ts';

/** `--pull` of `deploy` and `update`. */
export const pullOption = (): Option =>
  new Option(
    '--pull <when>',
    'when to look up image tags in the registry; `missing` keeps the image that is already deployed for a tag',
  ).choices(PULL_CHOICES);
