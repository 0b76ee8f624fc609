/** The call `writers`: the running containers of another host that write some volumes. */
import type { VolumeWriterContainer } from '../../../protocol/base/engine.ts';
import {
  flag,
  list,
  nullable,
  object,
  optional,
  text,
  type Validator,
} from '../../../protocol/base/wire/shape.ts';
import { queryCall } from '../../between/calls/question.ts';
import type { Engine } from '../../drivers/engine/engine.ts';
import { MAX_VOLUMES_PER_CALL, volumeNameShape } from './call-volumes.ts';

const MAX_WRITERS = 1_000;

const label = nullable(text());

const writer: Validator<VolumeWriterContainer> = object({
  container: text(),
  image: text(),
  volumes: list(volumeNameShape, MAX_VOLUMES_PER_CALL),
  claim: label,
  service: label,
  stack: label,
  isOneOff: flag,
  serverOf: optional(list(text(), MAX_WRITERS)),
});
const request = object({ names: list(volumeNameShape, MAX_VOLUMES_PER_CALL) });

export const volumeWritersCall = queryCall({
  call: 'writers',
  wanted: request,
  answer: list(writer, MAX_WRITERS),
  here: async ({ engine }: { engine: Engine }, { names }) =>
    ((await engine.writers?.(names)) ?? []).slice(0, MAX_WRITERS),
});
