import { DEPENDS_ON_CONDITIONS, type Dependency } from '../contract/services.ts';

export const dependsOnText = (dependencies: readonly Dependency[]): string =>
  dependencies
    .map(({ service, condition, restart, required }) =>
      [service, condition, ...(restart ? ['restart'] : []), ...(required ? [] : ['optional'])].join(':'),
    )
    .join(',');

/** Reads what `dependsOnText` writes. Returns null for any other text. */
export function readDependsOn(text: string): Dependency[] | null {
  const parts = text.split(',').map((part) => readDependency(part.trim()));
  return parts.every((part) => part !== null) ? parts : null;
}

function readDependency(text: string): Dependency | null {
  const [service, condition, ...words] = text.split(':');
  const known = DEPENDS_ON_CONDITIONS.find((one) => one === condition);
  if (!service || !known || !words.every((word) => word === 'restart' || word === 'optional')) return null;
  return {
    service,
    condition: known,
    restart: words.includes('restart'),
    required: !words.includes('optional'),
  };
}

/**
 * Returns the names of services that form a dependency cycle, with the first name repeated at the end. Null:
 * no cycle can be reached from `names`.
 */
export function findDependencyCycle(
  names: readonly string[],
  waitsFor: (name: string) => readonly string[],
): string[] | null {
  const done = new Set<string>();
  const path: string[] = [];
  const onPath = new Set<string>();
  // A long chain would overflow the stack of a recursion.
  const open = [names.values()];
  for (let rest = open.at(-1); rest; rest = open.at(-1)) {
    const { value: name } = rest.next();
    if (name === undefined) {
      open.pop();
      const left = path.pop() ?? '';
      onPath.delete(left);
      done.add(left);
    } else if (onPath.has(name)) return [...path.slice(path.indexOf(name)), name];
    else if (!done.has(name)) {
      path.push(name);
      onPath.add(name);
      open.push(waitsFor(name).values());
    }
  }
  return null;
}
