/** Recognizes a replaced file that a container can discard without losing data (rule D25). */
import { statSync } from 'node:fs';
import { tryOr } from '../../../../protocol/base/failures/try-or.ts';
import type { Starter } from './start.ts';

/** People often mount such files without `:ro`, and git and editors replace a file when they change it. */
const SETTINGS_OR_CODE = /(\.(conf|cnf|cfg|ini|toml|ya?ml|env|sh|py|php|rb|js|html)|\/(Caddyfile|crontab))$/;
/** A write this soon after a file's creation is part of creating it. */
const CREATION_MS = 500;

interface Inspected {
  State: { Pid: number };
  Mounts: { Source: string; Destination: string }[];
}

/** Some applications store generated secrets in their settings, so the container's file must be unchanged since its creation. */
export async function hasUnchangedSettings(
  { connection, timing }: Starter,
  container: string,
  path: string,
): Promise<boolean> {
  if (!SETTINGS_OR_CODE.test(path)) return false;
  const inspected = await connection
    .call<Inspected>('inspect a container', timing.callMs, (docker) =>
      docker.getContainer(container).inspect(),
    )
    .catch(() => null);
  const mount = inspected?.Mounts.find(({ Source }) => Source === path);
  if (!inspected || !mount) return false;
  return tryOr(false, () => {
    const stats = statSync(`/proc/${inspected.State.Pid}/root${mount.Destination}`);
    return stats.isFile() && stats.mtimeMs - stats.birthtimeMs < CREATION_MS;
  });
}
