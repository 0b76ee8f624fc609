import { dictionary, integer, list, object, optional, text } from '../../../base/wire/shape.ts';
import { createLabelOption } from './created.ts';

/** Devices that the engine chooses, mostly GPUs. */
export const deviceRequestsOption = createLabelOption(
  'HostConfig.DeviceRequests',
  list(
    object({
      Driver: text(200),
      /** -1: all */
      Count: integer(-1),
      DeviceIDs: optional(list(text(200))),
      /** each inner list is one set that the device must have */
      Capabilities: optional(list(list(text(200)))),
      Options: optional(dictionary(text())),
    }),
  ),
  'gpus',
  {
    requirements: (requests) =>
      requests.flatMap(({ Driver, Capabilities = [] }) =>
        Capabilities.flat().includes('gpu') ? (`gpu:${Driver}` as const) : [],
      ),
  },
);
