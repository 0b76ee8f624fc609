/** Matches a finding by its kind, and by the names that it must give, so that its words may change. */
import { expect } from 'vitest';
import type { FindingKind } from '../../../protocol/base/contract/findings.ts';

export const finding = (kind: FindingKind, names: RegExp | string = ''): unknown =>
  expect.objectContaining({ kind, text: expect.stringMatching(names) });
