/** The project's files, which `start` and `restart` compare with the deployed copies. */

import { type EditedFile, findEditedFiles } from '../../actions/deploy/edited-files.ts';
import type { Checkout } from '../../actions/services/restart-checks.ts';
import { CommandError } from '../../base/failure.ts';
import type { Context } from '../../connection/context.ts';
import type { Project } from './project.ts';

async function editedFiles(context: Context, project: Project, names: string[]): Promise<EditedFile[]> {
  try {
    const shortNames = names.map((name) => name.replace(`${project.stack}_`, ''));
    const inFiles = shortNames.filter((name) => project.outline().services.has(name));
    if (inFiles.length === 0) return [];
    const loaded = await project.load({ only: inFiles, withoutDependencies: true });
    return await findEditedFiles(context, loaded, names);
  } catch (error) {
    const hasNoFile = project.isByName && error instanceof CommandError && error.code === 'NOT_FOUND';
    if (hasNoFile) return [];
    throw error;
  }
}

export const checkoutOf = (context: Context, project: Project): Checkout => ({
  findEdited: (names) => editedFiles(context, project, names),
  command: project.command,
});
