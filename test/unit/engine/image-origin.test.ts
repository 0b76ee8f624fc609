import { expect, it } from 'vitest';
import type { DockerApi } from '../../../agent/drivers/engine/docker/connection.ts';
import { hostPlatforms, isFromRegistry } from '../../../agent/features/images/platforms.ts';
import { type ClaimBody, hasRegistryDigest } from '../../../protocol/rows/records/claim.ts';

const ID = `sha256:${'a'.repeat(64)}`;
const OTHER = `sha256:${'b'.repeat(64)}`;

it.each([
  ['loaded into the classic store', [], false],
  ['pulled into the classic store', [`app@${OTHER}`], true],
  ['in the containerd store, which does not say where it is from', [`app@${ID}`], false],
])(
  'backups and whatif rely on a registry only if the origin is sure: %s',
  async (_what, RepoDigests, expected) => {
    const shown = { Id: ID, Os: 'linux', Architecture: 'amd64', RepoDigests };
    const connection = { call: async () => shown } as unknown as DockerApi;
    const { copies } = await hostPlatforms(connection, ['app:1']);
    expect(copies.map(isFromRegistry)).toEqual([expected]);
    const digests = RepoDigests.map((name) => name.slice('app@'.length));
    expect(hasRegistryDigest({ imageId: ID, digests } as ClaimBody)).toBe(expected);
  },
);
