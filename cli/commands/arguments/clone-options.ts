/** The flags that `clone` and `drill` share. */
import type { Command } from 'commander';
import { collect } from '../command.ts';

export const withCloneOptions = (command: Command): Command =>
  command
    .option('--without <service>', 'omit this service; repeatable', collect)
    .option('--empty <volume>', 'start this volume or bind mount without data; repeatable', collect);
