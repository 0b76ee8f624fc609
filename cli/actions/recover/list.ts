/** `shoal backups ls --from ADDRESS`: lists a repository that this mesh need not know. */
import type { ResticRepo } from '../../../protocol/base/contract/backups.ts';
import type { BackupInRepository } from '../../../protocol/base/contract/recover.ts';
import { type Style, since } from '../../base/output/output.ts';
import { table } from '../../base/output/table.ts';
import { type Context, show } from '../../connection/context.ts';
import { showOperation } from '../../follow/operation.ts';

function overview(all: readonly BackupInRepository[], style: Style): string {
  const groups = Map.groupBy(all, ({ mesh, kind, name }) => `${mesh} ${kind} ${name}`);
  const rows = [...groups.values()].map((group) => {
    const { name, kind, at, mesh } = group[0]!;
    return [name, kind, at, group.at(-1)!.at, String(group.length), mesh];
  });
  return table(['name', 'kind', 'newest', 'oldest', 'kept', 'mesh'], rows, style);
}

export async function listRepository(
  context: Context,
  from: ResticRepo,
  name: string | undefined,
): Promise<void> {
  const lines = context.operation('POST /repository/list', { body: { from } });
  const answer = await showOperation(context, lines, { cancels: () => true });
  const data = answer.data.filter((one) => name === undefined || one.name === name);
  show(context, { ...answer, data }, () => {
    if (data.length === 0) return `${from.to} has no backups of ${name ?? 'shoal'}`;
    if (name === undefined) return overview(data, context.style);
    const rows = data.map(({ id, at, mesh }) => [id.slice(0, 8), at, since(at), mesh]);
    return table(['backup', 'data of', 'age', 'mesh'], rows, context.style);
  });
}
