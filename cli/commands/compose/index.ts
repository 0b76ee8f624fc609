/**
 * The subcommands of `shoal compose`, in the order of its help, and the commands of Compose that it refuses.
 */
import type { Refusals } from '../arguments/refusals.ts';
import { build } from './build.ts';
import { config } from './config.ts';
import { cp } from './cp.ts';
import { down } from './down.ts';
import { exec } from './exec.ts';
import { logs } from './logs.ts';
import { ls } from './ls.ts';
import { port } from './port.ts';
import { ps } from './ps.ts';
import { pull } from './pull.ts';
import { restart } from './restart.ts';
import { rm } from './rm.ts';
import { run } from './run.ts';
import { scale } from './scale.ts';
import { start } from './start.ts';
import { stop } from './stop.ts';
import type { Subcommand } from './subcommand.ts';
import { up } from './up.ts';

export const SUBCOMMANDS: Readonly<Record<string, Subcommand>> = {
  up,
  down,
  run,
  exec,
  scale,
  ps,
  port,
  ls,
  logs,
  stop,
  start,
  restart,
  rm,
  cp,
  config,
  build,
  pull,
};

export const REFUSED_COMMANDS: Refusals = {
  attach: 'use `shoal compose logs -f` or `shoal compose exec`',
  bridge: 'shoal runs compose files as they are',
  'commit, export': 'copy files out of a task with `shoal compose cp`',
  create: 'a host creates a container when it starts it; use `shoal compose up -d`',
  events: 'use `shoal events`',
  images: 'use `shoal image ls`',
  kill: 'send a signal such as HUP with `shoal compose exec SERVICE kill -HUP 1`, or end a service with `shoal compose stop SERVICE`',
  pause: 'use `shoal compose stop SERVICE`',
  'publish, push': '`shoal compose up` sends built images to the hosts; for a registry, use `docker compose`',
  stats: 'use `shoal top`',
  top: 'use `shoal compose exec SERVICE ps` for processes, or `shoal top` for CPU and memory',
  unpause: 'use `shoal compose start`',
  version: 'use `shoal version`',
  volumes: 'use `shoal volume ls`',
  wait: '`shoal compose run` waits for a command, and ends with its exit code',
  watch: 'run `shoal compose up -d --build` after a change',
};
