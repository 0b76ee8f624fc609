import type { ServiceSpec } from '../../../base/contract/spec.ts';
import type { ContainerOptions } from '../../../base/engine.ts';
import { tryOr } from '../../../base/failures/try-or.ts';
import { CREATE_OPTIONS_LABEL } from '../../../base/formats/labels.ts';
import { ShapeError, type Validator } from '../../../base/wire/shape.ts';
import { isPlainObject } from '../parts.ts';
import type { SpecOption } from './option.ts';

/**
 * An option that Docker's ServiceSpec has no key for. Its value is stored in the label `shoal.create`, at the
 * same place as in the body of Docker's create call: `HostConfig.CpuShares`.
 */
export const createLabelOption = <T>(
  place: string,
  check: Validator<T>,
  name: string,
  more: Pick<SpecOption<T>, 'requirements' | 'reach'> = {},
): SpecOption<T> => ({
  key: `TaskTemplate.ContainerSpec.Labels.${CREATE_OPTIONS_LABEL}.${place}`,
  check,
  toDocker: (value) => {
    const [first = '', second] = place.split('.');
    return (second === undefined ? { [first]: value } : { [first]: { [second]: value } }) as ContainerOptions;
  },
  name,
  ...more,
});

/**
 * Returns the specification with the JSON of the label `shoal.create` parsed into an object, so that the key
 * paths of options can reach into it.
 */
export function withParsedCreateLabel(spec: ServiceSpec): ServiceSpec {
  const { TaskTemplate } = spec;
  const { ContainerSpec } = TaskTemplate;
  const text = ContainerSpec.Labels?.[CREATE_OPTIONS_LABEL];
  if (text === undefined) return spec;
  const parts = parseCreateLabel(text);
  if (parts === null) {
    const path = `TaskTemplate.ContainerSpec.Labels.${CREATE_OPTIONS_LABEL}`;
    throw new ShapeError(`${path}: expected JSON, such as {"HostConfig":{"CpuShares":512}}`);
  }
  const Labels = { ...ContainerSpec.Labels, [CREATE_OPTIONS_LABEL]: parts as unknown as string };
  return { ...spec, TaskTemplate: { ...TaskTemplate, ContainerSpec: { ...ContainerSpec, Labels } } };
}

/** The content of the label `shoal.create`; null if it cannot be read. */
export function parseCreateLabel(text = '{}'): Record<string, unknown> | null {
  const parts: unknown = tryOr(null, () => JSON.parse(text));
  return isPlainObject(parts) ? parts : null;
}
