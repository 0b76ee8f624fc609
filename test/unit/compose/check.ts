/** Runs `shoal deploy --check`, and compares it with `--dry-run` on a simulated mesh. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { parseAddressRange } from '../../../protocol/base/addresses/range.ts';
import { commandOk } from '../../../sim/mesh/mesh.ts';
import { startFakeAgent } from '../../cli/fake-agent.ts';
import { shoal } from '../../cli/run.ts';
import { planOn } from '../../docs/dry-run.ts';
import { told } from '../mesh/findings.ts';
import { hostOf, readyMesh } from '../mesh/scenario.ts';

export function folderWith(text: string, beside: Record<string, string> = {}): string {
  const parent = mkdtempSync(join(tmpdir(), 'shoal-check-'));
  onTestFinished(() => rmSync(parent, { recursive: true }));
  const folder = join(parent, 'shop');
  for (const [name, content] of Object.entries({ ...beside, 'compose.yaml': text })) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), content);
  }
  return folder;
}

/** No agent listens on this socket, so any request fails the command. */
export const check = (cwd: string, flags: string[] = [], env = {}) =>
  shoal(['deploy', '--check', ...flags], { cwd, env, socket: join(cwd, 'none.sock') });

const mesh = readyMesh(3, { range: parseAddressRange('10.208.0.0/12')! });

/**
 * Returns the message on which both agree, if any. The mesh gets the secrets and configs that the check has
 * not vouched for.
 */
export async function mistakeOf(cwd: string, flags: string[] = [], env = {}): Promise<string | undefined> {
  const checked = await check(cwd, ['--json', ...flags], env);
  const { data, error } = JSON.parse(checked.out);
  for (const [, kind, name] of (data?.unchecked.join() ?? '').matchAll(/external (secret|config) ([^,]+)/g)) {
    const file = { kind, name, bytes: Uint8Array.of(1), isFolder: false };
    commandOk(mesh, hostOf(mesh, 1), { command: 'setFile', file, stack: null });
  }
  const agent = await startFakeAgent({
    'GET /services': () => [],
    'GET /networks': () => [],
    'POST /deploy/local-files': () => ({ notes: [] }),
    'POST /deploy/plan': ({ body }) => planOn(mesh, body),
  });
  onTestFinished(() => agent.close());
  const around = { cwd, env: { ...env, PATH: cwd }, socket: agent.socket };
  const dry = await shoal(['deploy', '--dry-run', '--json', ...flags], around);
  const refusal = JSON.parse(dry.out).error;
  const [, network] = /^network (\S+) asks for encryption, which is off/.exec(refusal?.message) ?? [];
  if (network) expect(data.unchecked).toContain(`encryption of ${network}`);
  else expect(error).toEqual(refusal);
  expect(checked.code).toBe(error ? 1 : 0);
  return error && told(error);
}
