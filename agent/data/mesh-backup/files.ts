/** Finds out which configs, secrets and logins of a backup the mesh lacks. Pure. */

import { isDeepStrictEqual } from 'node:util';
import type { StateBackup } from '../../../protocol/base/contract/api.ts';
import type { FileKind } from '../../../protocol/base/contract/files.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { shoalCommand } from '../../../protocol/base/text/shell-word.ts';
import { type RestoreChange, type RestorePolicy, restoreAction } from './change.ts';
import type { ParsedStateBackup } from './request.ts';

const adviceFor = (kind: FileKind, name: string): string => {
  if (kind === 'account') return 'shoal generates a new one';
  if (kind === 'certificate') return 'shoal orders a new one, unless you store one with `shoal domain cert`';
  return kind === 'login'
    ? `run \`${shoalCommand('login', name)}\``
    : `run \`${shoalCommand(kind, 'set', name)}\``;
};

export const planConfigOrSecretRestore = (
  { files = [] }: ParsedStateBackup,
  at: number,
  held: Pick<StateBackup, 'files'>,
  policy: RestorePolicy,
): RestoreChange => {
  const { kind, name, content, stamp, labels, labelsStamp = 0 } = files[at]!;
  const change = { type: kind, name, at, differs: [], detail: null };
  const now = held.files?.find((file) => file.kind === kind && file.name === name);
  if (!now && content !== null) return { ...change, action: 'create' };
  if (!now)
    return {
      ...change,
      action: 'impossible',
      detail: `the backup was made without --keys: ${adviceFor(kind, name)}`,
    };
  const isSame = content === null || now.stamp === stamp || isDeepStrictEqual(now.content, content);
  const heldLabels = now.labels ?? {};
  const ofLabels = isDeepStrictEqual(labels ?? heldLabels, heldLabels) ? [] : ['labels'];
  if (!isSame) {
    const differs = ['content', ...ofLabels];
    return { ...change, action: restoreAction(differs, stamp, now.stamp, policy), differs };
  }
  // A secret that was set by hand after a first restore has no labels to lose.
  const heldStamp = Object.keys(heldLabels).length === 0 ? 0 : (now.labelsStamp ?? 0);
  return { ...change, action: restoreAction(ofLabels, labelsStamp, heldStamp, policy), differs: ofLabels };
};

/** Removes the version ids of configs and secrets, since the same files have other ids in another mesh. */
export const withoutFileIds = (spec: ServiceSpec): ServiceSpec =>
  JSON.parse(
    JSON.stringify(spec, (key, value) => (key === 'ConfigID' || key === 'SecretID' ? undefined : value)),
  );
