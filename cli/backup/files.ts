/** Finds out which configs, secrets and logins of a backup the mesh lacks. Pure. */
import { isDeepStrictEqual } from 'node:util';
import type { Backup } from '../../protocol/contract/api.ts';
import type { FileKind } from '../../protocol/contract/files.ts';
import type { ServiceSpec } from '../../protocol/contract/spec.ts';
import { type Change, type Policy, verdict } from './change.ts';
import type { StoredBackup } from './file.ts';

const adviceFor = (kind: FileKind, name: string): string => {
  if (kind === 'account') return 'shoal makes a new one';
  if (kind === 'certificate') return 'shoal orders a new one, unless you store one with `shoal domains cert`';
  return kind === 'login' ? `run \`shoal login ${name}\`` : `run \`shoal ${kind} set ${name}\``;
};

export const fileChange = (
  { files = [] }: StoredBackup,
  at: number,
  held: Pick<Backup, 'files'>,
  policy: Policy,
): Change => {
  const { kind, name, content, stamp } = files[at]!;
  const change = { type: kind, name, at, differs: [], detail: null };
  const now = held.files?.find((file) => file.kind === kind && file.name === name);
  if (content === null) {
    const detail = `the backup was made without --keys: ${adviceFor(kind, name)}`;
    return now ? { ...change, action: 'same' } : { ...change, action: 'impossible', detail };
  }
  if (!now) return { ...change, action: 'create' };
  const isSame = now.stamp === stamp || isDeepStrictEqual(now.content, content);
  const differs = isSame ? [] : ['content'];
  return { ...change, action: verdict(differs, stamp, now.stamp, policy), differs };
};

/** The same files have other versions in another mesh. */
export const withoutVersions = (spec: ServiceSpec): ServiceSpec =>
  JSON.parse(
    JSON.stringify(spec, (key, value) => (key === 'ConfigID' || key === 'SecretID' ? undefined : value)),
  );
