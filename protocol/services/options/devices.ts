import { type Check, list, object, ShapeError, text } from '../../wire/shape.ts';
import { created } from './created.ts';

const permissions: Check<string> = (value, path) => {
  const read = text(3)(value, path);
  if (/^[rwm]+$/.test(read)) return read;
  throw new ShapeError(`${path}: expected letters of rwm`);
};

export const devices = created(
  'HostConfig.Devices',
  list(object({ PathOnHost: text(4_096), PathInContainer: text(4_096), CgroupPermissions: permissions })),
  'devices',
  { requirements: (all) => all.map(({ PathOnHost }) => `path:${PathOnHost}` as const) },
);
