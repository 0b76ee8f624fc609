/**
 * The intended differences between `shoal compose` and Docker Compose. compose-habits.test.ts fails on any other, and on
 * one that has vanished. `npm run docs` writes the section "Commands" of docs/from-compose.md from this table.
 */

/** A command of a script in scripts/, and what observe.sh sees of it with each program. */
export interface Seen {
  script: string;
  command: string;
  compose: string;
  shoal: string;
}

interface Difference {
  /** what shoal does, as the first half of a sentence */
  what: string;
  /** why, as its second half */
  reason: string;
  seen: Seen[];
}

const refused = (command: string, compose = 'exit 0; app running'): Seen => ({
  script: 'refused',
  command,
  compose,
  shoal: 'exit 2; app running',
});

const misused = (command: string): Seen => ({
  script: 'refused',
  command,
  compose: 'exit 1, explained; app running',
  shoal: 'exit 2, explained; app running',
});

export const DIFFERENCES: readonly Difference[] = [
  {
    what: '`up -d` waits until the services run',
    reason: 'so a release that crashes fails your script',
    seen: [
      {
        script: 'up-crash',
        command: 'COMMAND="exit 3" $COMPOSE up -d >&2',
        compose: 'exit 0;',
        shoal: 'exit 1;',
      },
    ],
  },
  {
    what: 'Ctrl-C only detaches from `up`',
    reason: "so a cancelled CI job can't stop production",
    seen: [
      {
        script: 'up-attached',
        command: ': after Ctrl-C',
        compose: 'exit 0; nothing running',
        shoal: 'exit 0; worker (new) running',
      },
    ],
  },
  {
    what: '`up` uses newer images unless you pass `--pull missing`',
    reason: 'because `pull` only checks that they exist',
    seen: [
      {
        script: 'moved-tag',
        command: '$COMPOSE up -d db',
        compose: 'exit 0; db, web running',
        shoal: 'exit 0; db (new), web running',
      },
    ],
  },
  {
    what: '`down -v` asks first and needs `--yes` in scripts',
    reason: 'because it deletes data on all hosts',
    seen: [
      {
        script: 'down-volumes',
        command: '$COMPOSE down -v',
        compose: 'exit 0; nothing running',
        shoal: 'exit 2; app running',
      },
    ],
  },
  {
    what: '`restart` refuses if you edited a file that `up` copied to the hosts',
    reason: "so an outdated checkout can't change production",
    seen: [
      {
        script: 'restart-edited',
        command: '$COMPOSE restart app',
        compose: 'exit 0; app (new) running',
        shoal: 'exit 1; app running',
      },
    ],
  },
  {
    what: '`restart` creates new containers and each replica has its own volumes',
    reason: 'since containers may run on any host',
    seen: [
      {
        script: 'restart',
        command: '$COMPOSE exec -T web ls /tmp',
        compose: 'exit 0; scratch',
        shoal: 'exit 0;',
      },
      {
        script: 'up-scale',
        command: '$COMPOSE exec -T --index 2 db ls /data',
        compose: 'exit 0; mark',
        shoal: 'exit 0;',
      },
    ],
  },
  {
    what: '`run` never updates a dependency and always removes its container',
    reason: "since it's a one-off",
    seen: [
      {
        script: 'run-dependencies',
        command: 'DB_RELEASE=2 $COMPOSE run --rm web true',
        compose: 'exit 0; db (new) running',
        shoal: 'exit 0; db running',
      },
      {
        script: 'run-dependencies',
        command: '$COMPOSE run worker true && $COMPOSE ps -a -q worker | wc -l',
        compose: 'exit 0; 1',
        shoal: 'exit 0; 0',
      },
    ],
  },
  {
    what: '`cp` needs a running container',
    reason: 'so use `run` for stopped services',
    seen: [
      {
        script: 'cp',
        command: '$COMPOSE cp site/css/main.css db:/data/copied',
        compose: 'exit 0;',
        shoal: 'exit 1;',
      },
    ],
  },
  {
    what: 'Other commands and some flags, such as `run -v`, are refused before anything changes',
    reason: 'mostly because they assume a single host',
    seen: [
      refused('RELEASE=2 $COMPOSE up -d --no-recreate'),
      refused('$COMPOSE exec -d app true'),
      refused('$COMPOSE run --rm -v $PWD:/src app true'),
      refused('$COMPOSE ps --format json'),
      refused('$COMPOSE top'),
      refused('$COMPOSE down --rmi local', 'exit 0; nothing running'),
    ],
  },
  {
    what: 'A wrong command line exits with code 2',
    reason: 'so you can tell it from a failure',
    seen: [misused('$COMPOSE up -d --typo'), misused('$COMPOSE typo'), misused('$COMPOSE exec app')],
  },
];
