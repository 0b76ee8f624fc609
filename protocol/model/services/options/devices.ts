import { list, matching, object, text } from '../../../base/wire/shape.ts';
import { createLabelOption } from './created.ts';

const permissions = matching(3, /^[rwm]+$/, 'a combination of the letters r, w and m');

export const devicesOption = createLabelOption(
  'HostConfig.Devices',
  list(object({ PathOnHost: text(4_096), PathInContainer: text(4_096), CgroupPermissions: permissions })),
  'devices',
  { requirements: (all) => all.map(({ PathOnHost }) => `path:${PathOnHost}` as const) },
);
