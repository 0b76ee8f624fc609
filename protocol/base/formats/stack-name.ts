/** The names that a stack may have. */

/** Names that the mesh's DNS uses itself. A service or stack with such a name could not be found. */
export const isReservedDnsName = (name: string): boolean =>
  name === 'hosts' || name === 'tasks' || /^\d+$/.test(name);

/**
 * Returns one line about a wrong name of a stack, or undefined. The name is part of DNS names, and some of
 * those are reserved.
 */
export const stackNameFault = (name: string): string | undefined => {
  if (!/^[a-zA-Z0-9]([a-zA-Z0-9_-]*[a-zA-Z0-9])?$/.test(name)) {
    return `expected a stack name of letters and digits, with - and _ between them, found '${name}'`;
  }
  return isReservedDnsName(name) ? `the stack name '${name}' is reserved in DNS; choose another` : undefined;
};
