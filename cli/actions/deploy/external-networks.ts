/** Looks before a deploy for `external` networks that nothing else has, since a mistyped name would be made without a word. */
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { nearest } from '../../../protocol/base/text/nearest.ts';
import { badRequest } from '../../base/failure.ts';
import type { Context } from '../../connection/context.ts';

const isOn = (name: string) => (spec: ServiceSpec) =>
  Object.values(Object(spec['Networks'])).some((one) => Object(one).Target === name);

/** Prints a note for each. Throws CommandError if one is new to the stack, and another network has a near name. */
export async function checkExternalNetworks(
  context: Context,
  stack: string,
  specs: readonly ServiceSpec[],
  external: readonly string[],
): Promise<void> {
  const used = external.filter((name) => specs.some(isOn(name)));
  if (used.length === 0) return;
  const answer = await context.call('GET /networks', {});
  const isOwn = (service: string): boolean => service.startsWith(`${stack}_`);
  // A network without services was made by an operator.
  const others = answer.data
    .filter(({ services }) => services.length === 0 || !services.every(isOwn))
    .map(({ name }) => name);
  for (const name of used.filter((one) => !others.includes(one))) {
    const isNew = !answer.data.some((one) => one.name === name);
    const near = nearest(
      name,
      others.filter((one) => !used.includes(one)),
    );
    const fault = `no other stack has the external network ${name}${near ? `; did you mean ${near}?` : ''}`;
    if (isNew && near)
      throw badRequest(`${fault} For a new network, write \`name: ${name}\` in place of \`external\``);
    context.tell(`note: ${fault}${near ? '' : ", so only this stack's services are on that network"}`);
  }
}
