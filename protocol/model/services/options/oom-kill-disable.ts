import { flag } from '../../../base/wire/shape.ts';
import { labelOption } from './created.ts';

export const oomKillDisableOption = labelOption('HostConfig.OomKillDisable', flag, 'oom_kill_disable', {
  reach: 'mesh',
});
