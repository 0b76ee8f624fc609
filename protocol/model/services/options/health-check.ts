import type { Healthcheck } from '../../../base/contract/spec.ts';
import { integer, list, object, optional, text } from '../../../base/wire/shape.ts';
import type { SpecOption } from './option.ts';

export const healthCheckOption: SpecOption<Healthcheck> = {
  key: 'TaskTemplate.ContainerSpec.Healthcheck',
  check: object({
    Test: optional(list(text(32_768))),
    Interval: optional(integer()),
    Timeout: optional(integer()),
    StartPeriod: optional(integer()),
    StartInterval: optional(integer()),
    Retries: optional(integer()),
  }),
  toDocker: (Healthcheck) => ({ Healthcheck }),
  reach: 'stack',
};
