/** Finds the config or secret that `set` means: a compose file's `pw` is stored as `STACK_pw`. */
import type { StoredFile } from '../../../protocol/base/contract/files.ts';
import { badRequest, UsageError } from '../../base/failure.ts';
import { ComposeError } from '../../compose/report.ts';
import type { Context } from '../../connection/context.ts';

type Kind = 'config' | 'secret';

const stackOf = ({ stack, declaredBy }: StoredFile): string | null => declaredBy ?? stack;

/**
 * Lists the full names that the compose file of the current folder uses. A folder without a readable one has
 * none.
 */
const namesUsedHere = async ({ io }: Context, kind: Kind): Promise<string[]> => {
  const { loadCompose } = await import('../../compose/load.ts');
  const key = kind === 'secret' ? 'Secret' : 'Config';
  try {
    const { services } = loadCompose({ cwd: io.cwd, env: io.env });
    const uses = services.flatMap(({ TaskTemplate }) => TaskTemplate.ContainerSpec[`${key}s`] ?? []);
    return uses.map((use) => Object(use)[`${key}Name`]);
  } catch (error) {
    if (error instanceof ComposeError || error instanceof UsageError) return [];
    throw error;
  }
};

/**
 * Returns the name to store the content under. An existing file of exactly that name wins. Throws if several
 * stacks have the name.
 */
export const resolveFileName = async (
  context: Context,
  kind: Kind,
  name: string,
  all: readonly StoredFile[],
): Promise<string> => {
  const alike = all.filter((file) => file.name.endsWith(`_${name}`) && file.services.length > 0);
  const ofStacks = alike.filter((file) => stackOf(file) !== null && file.name === `${stackOf(file)}_${name}`);
  const exact = all.find((file) => file.name === name);
  const here = exact || ofStacks.length === 0 ? [] : await namesUsedHere(context, kind);
  if (exact || ofStacks.length === 0 || here.includes(name)) {
    const others = (exact?.services.length ? ofStacks : alike).map((file) => file.name);
    if (others.length > 0)
      context.tell(`note: this sets the ${kind} ${name}, and leaves ${others.join(', ')} unchanged`);
    return name;
  }
  const meant = ofStacks.length === 1 ? ofStacks[0] : ofStacks.find((file) => here.includes(file.name));
  if (!meant)
    throw badRequest(
      `several stacks have a ${kind} ${name}: use ${ofStacks.map((file) => file.name).join(' or ')}, or add --standalone for a new one outside any stack`,
    );
  context.tell(
    `note: ${name} refers to ${meant.name} of the stack ${stackOf(meant)}; --standalone stores a ${kind} outside any stack instead`,
  );
  return meant.name;
};

/**
 * Notes that the stored content now differs from the stack's compose file, so the next deploy overwrites it.
 */
export const tellIfDeclared = (context: Context, { name, stack, declaredBy }: StoredFile): void => {
  if (stack !== null || declaredBy === undefined) return;
  context.tell(
    `note: ${name} comes from the compose file of ${declaredBy}, so the next deploy asks to bring that content back: change it there too, or write \`external: true\` and \`name: ${name}\``,
  );
};
