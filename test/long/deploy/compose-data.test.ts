// After generated sequences of crashes and commands, each replica has the same files as with the real
// Compose: in its named volume, and in its container.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createRandom, hash32, randomBelow } from '../../../protocol/base/random.ts';
import { composeAvailable } from '../../hosts/compose.ts';
import { registryAvailable } from '../../hosts/registry.ts';
import { type Played, type Player, raiseCompose, raiseShoal } from './habits/play.ts';
import { factOf } from './habits/steps.ts';

const FIRST_SEED = Number(process.env.SHOAL_TEST_SEED ?? 1);
const SEQUENCES = Number(process.env.SHOAL_TEST_SEQUENCES ?? 4);

const missing = [await composeAvailable(), await registryAvailable()].find((need) => !need.ok);
if (missing) console.warn(`left out: the comparison with Compose, because ${missing.why}`);

/** `files STEP` lists the files of each replica, and then has each write one to both places. */
const PROJECT = `
cat >compose.yaml <<'YAML'
services:
  app:
    image: shoal/busybox:test
    pull_policy: never
    restart: always
    init: true
    command: [sh, -c, 'mkdir -p /own; touch /up; until rm /crash 2>/dev/null; do sleep 0.2; done; exit 137']
    environment: [RELEASE]
    volumes: [data:/data]
    deploy: {replicas: "$REPLICAS"}
volumes:
  data:
YAML
export RELEASE=0 REPLICAS=1
inside() { $COMPOSE exec -T --index "$1" app sh -c "$2"; }
files() {
  for index in $(seq "$REPLICAS"); do
    await "inside $index 'test -e /up'"
    inside "$index" 'echo own: $(ls /own), data: $(ls /data)'
  done
  for index in $(seq "$REPLICAS"); do inside "$index" "touch /own/$1.$index /data/$1.$index"; done
}
`;

const KINDS = ['crash', 'crash', 'restart', 'scale', 'scale', 'update', 'down', 'up'] as const;

/** Each sequence has all kinds of steps, in an order of its own. */
function stepsOf(seed: number): string[] {
  const random = createRandom(hash32(`data ${seed}`));
  const left = [...KINDS];
  const steps = ['$COMPOSE up -d'];
  let replicas = 1;
  while (left.length > 0) {
    const [kind = 'up'] = left.splice(randomBelow(random, left.length), 1);
    if (kind === 'scale') replicas = 1 + ((replicas + randomBelow(random, 2)) % 3);
    const commands = {
      crash: `inside ${1 + randomBelow(random, replicas)} 'rm /up; touch /crash' || true`,
      restart: '$COMPOSE restart',
      scale: `REPLICAS=${replicas}; $COMPOSE scale app=${replicas}`,
      update: `RELEASE=${steps.length}; $COMPOSE up -d`,
      down: '$COMPOSE down; $COMPOSE up -d',
      up: '$COMPOSE up -d',
    };
    steps.push(commands[kind]);
  }
  return steps;
}

const filesIn = ({ steps }: Played): string[] => steps.map((step) => factOf(step, 'output'));

describe.skipIf(missing)('the files of a service', () => {
  let compose: Player;
  let shoal: Player;

  beforeAll(async () => {
    compose = await raiseCompose();
    shoal = await raiseShoal();
  });
  afterAll(() => Promise.all([compose?.down(), shoal?.down()]));

  for (let seed = FIRST_SEED; seed < FIRST_SEED + SEQUENCES; seed++)
    it(`are the same as with Compose, with seed ${seed}`, async () => {
      const steps = stepsOf(seed);
      const text = PROJECT + steps.map((step, at) => `${step}\nprints 'files ${at}'\n`).join('');
      const script = { name: `data-${seed}`, text };
      const [byCompose, byShoal] = await Promise.all([compose.play(script), shoal.play(script)]);
      expect(byCompose.code, byCompose.log).toBe(0);
      expect(filesIn(byCompose).at(-1)).toContain('data: 0.1');
      expect(filesIn(byShoal), `${steps.join('\n')}\n${byShoal.log}`).toEqual(filesIn(byCompose));
    });
});
