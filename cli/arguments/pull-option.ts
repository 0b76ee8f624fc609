import { Option } from 'commander';
import { PULL_CHOICES } from '../../protocol/base/contract/spec.ts';

/** `--pull` of `deploy` and `update`. */
export const pullOption = (): Option =>
  new Option('--pull <when>', 'when to look up tags; missing keeps the current digest of a tag').choices(
    PULL_CHOICES,
  );
