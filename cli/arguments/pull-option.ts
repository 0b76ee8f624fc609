import { Option } from 'commander';
import { PULL_CHOICES } from '../../protocol/base/contract/spec.ts';

/** `--pull` of `deploy` and `update`. */
export const pullOption = (): Option =>
  new Option('--pull <when>', 'look tags up; missing keeps the present release of a tag').choices(
    PULL_CHOICES,
  );
