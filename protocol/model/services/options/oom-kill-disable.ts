import { flag } from '../../../base/wire/shape.ts';
import { created } from './created.ts';

export const oomKillDisable = created('HostConfig.OomKillDisable', flag, 'oom_kill_disable', {
  reach: 'mesh',
});
