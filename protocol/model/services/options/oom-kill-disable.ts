import { flag } from '../../../base/wire/shape.ts';
import { createLabelOption } from './created.ts';

export const oomKillDisableOption = createLabelOption('HostConfig.OomKillDisable', flag, 'oom_kill_disable', {
  reach: 'mesh',
});
