/** Everything that the model of the container engine must do as dockerd does. Both run this table. */
import { imageOf } from './model-behaviours.ts';
import { TROUBLE } from './model-steps-trouble.ts';
import {
  ABSENT,
  type Chapter,
  inventory,
  LIMIT_MS,
  pull,
  start,
  stop,
  stopAndKeep,
  tcp,
  udp,
} from './model-words.ts';

const DAILY: Chapter[] = [
  {
    what: 'images',
    steps: [
      {
        what: 'pull of an image that no registry has',
        act: pull(ABSENT),
        tells: [`pullFailed ${ABSENT}: registry`],
      },
      {
        what: 'pull of an image that is there',
        act: pull(imageOf('deaf')),
        tells: ['pulled shoal-test/deaf:latest'],
      },
      {
        what: 'pull of a text that is not an image reference',
        act: pull('../containers'),
        tells: ['pullFailed ../containers: no image reference'],
      },
      {
        what: 'start without the image',
        act: start('a1', 'deaf', { image: ABSENT }),
        tells: ['startFailed a1|1: no such image'],
      },
      {
        what: 'start of a text that is not an image reference',
        act: start('a1', 'deaf', { image: 'UP..DOWN' }),
        tells: ['startFailed a1|1: no image reference'],
      },
      { what: 'start with the image', act: start('b1', 'deaf'), tells: ['started b1|1 #1'] },
      {
        what: 'the image of a running container is removed',
        act: ({ hands }) => hands.removeImage(imageOf('deaf')),
        tells: [],
      },
      {
        what: 'another start of that image',
        act: start('c1', 'deaf'),
        tells: ['startFailed c1|1: no such image'],
      },
      { what: 'stop after its image was removed', act: stop('b1'), tells: ['gone b1|1'] },
    ],
  },
  {
    what: 'start and stop',
    steps: [
      { what: 'start', act: start('a1', 'gentle'), tells: ['started a1|1 #1'] },
      { what: 'start twice', act: start('a1', 'gentle'), tells: ['started a1|1 #1'] },
      {
        what: 'start for another claim while it runs',
        act: start('a1', 'gentle', { claim: 'a1|2' }),
        tells: ['startFailed a1|2: other claim'],
      },
      { what: 'stop of another claim', act: stop('a1', 0, 'a1|2'), tells: ['gone a1|2'] },
      { what: 'stop of a container that reacts to it', act: stop('a1', 3_600_000), tells: ['gone a1|1'] },
      { what: 'stop of a container that never existed', act: stop('a1'), tells: ['gone a1|1'] },
      {
        what: 'start of a container that ignores stops',
        act: start('d1', 'deaf'),
        tells: ['started d1|1 #2'],
      },
      {
        what: 'stop of that container, with a grace in whole seconds',
        act: stop('d1', 300),
        tells: ['gone d1|1'],
        leastMs: 950,
      },
      {
        what: 'a stop overtakes a start, and comes twice',
        act: (side) => {
          start('e1', 'deaf')(side);
          stop('e1')(side);
          stop('e1')(side);
        },
        tells: ['startFailed e1|1: stopped first', 'gone e1|1'],
      },
      {
        what: 'a start waits for the stop before it',
        act: async (side) => {
          start('f1', 'deaf')(side);
          await side.take(1, [], LIMIT_MS);
          stop('f1')(side);
          start('f1', 'deaf', { claim: 'f1|2' })(side);
        },
        tells: ['gone f1|1', 'started f1|2 #4'],
      },
      {
        what: 'two starts of one name',
        act: (side) => {
          start('g1', 'deaf')(side);
          start('g1', 'deaf')(side);
        },
        tells: ['started g1|1 #5', 'started g1|1 #5'],
      },
      {
        what: 'start with a text that is not a container name',
        act: start('-x', 'deaf'),
        tells: ['startFailed -x|1: no container name'],
      },
      {
        what: 'start of a program that does not exist',
        act: start('n1', 'nonsense'),
        tells: ['startFailed n1|1: no program'],
      },
    ],
  },
  {
    what: 'containers that end',
    steps: [
      {
        what: 'exit 0',
        act: start('z1', 'ends0'),
        tells: ['started z1|1 #1', 'changed z1|1 #1 exited 0'],
      },
      {
        what: 'exit 1',
        act: start('o1', 'ends1'),
        tells: ['started o1|1 #2', 'changed o1|1 #2 exited 1'],
      },
      {
        what: 'exit 137 without a kill',
        act: start('k1', 'ends137'),
        tells: ['started k1|1 #3', 'changed k1|1 #3 exited 137'],
      },
      {
        what: 'the engine starts no ended container again',
        act: inventory,
        tells: ['inventory: k1|1 #3 exited 137, o1|1 #2 exited 1, z1|1 #1 exited 0'],
      },
      {
        what: 'a start in place of an ended container',
        act: start('o1', 'deaf', { claim: 'o1|2' }),
        tells: ['started o1|2 #4'],
      },
      {
        what: 'stop of an ended container',
        act: stop('z1', 3_600_000),
        tells: ['gone z1|1'],
      },
      {
        what: 'out of memory',
        act: start('m1', 'greedy'),
        tells: ['started m1|1 #5', 'changed m1|1 #5 exited 137 out of memory'],
      },
    ],
  },
  {
    what: 'health',
    steps: [
      {
        what: 'a container is starting',
        act: start('h1', 'checked'),
        tells: ['started h1|1 #1'],
      },
      {
        what: 'it becomes healthy',
        act: ({ hands }) => hands.cure('h1'),
        tells: ['changed h1|1 #1 running healthy addressed'],
      },
      {
        what: 'it becomes unhealthy',
        act: ({ hands }) => hands.sicken('h1'),
        tells: ['changed h1|1 #1 running unhealthy (exit code 1) addressed'],
      },
      {
        what: 'it becomes healthy again',
        act: ({ hands }) => hands.cure('h1'),
        tells: ['changed h1|1 #1 running healthy addressed'],
      },
      {
        what: 'it is paused',
        act: ({ hands }) => hands.pause('h1'),
        tells: ['changed h1|1 #1 running unhealthy addressed'],
      },
      {
        what: 'unpaused',
        act: ({ hands }) => hands.unpause('h1'),
        // Docker calls it unhealthy until its next check.
        may: ['changed h1|1 #1 running unhealthy addressed'],
        tells: ['changed h1|1 #1 running healthy addressed'],
      },
      {
        what: 'the container dies',
        act: ({ hands }) => hands.kill('h1'),
        tells: ['changed h1|1 #1 exited unhealthy 137'],
      },
      {
        what: 'a container that never becomes healthy',
        act: start('i1', 'sick'),
        tells: ['started i1|1 #2'],
      },
      {
        what: 'its health check fails',
        act: ({ hands }) => hands.sicken('i1'),
        tells: ['changed i1|1 #2 running unhealthy (exit code 1) addressed'],
      },
      { what: 'a health check of NONE', act: start('j1', 'unchecked'), tells: ['started j1|1 #3'] },
      {
        what: 'a health check that prints why it fails',
        act: start('k1', 'complains'),
        tells: ['started k1|1 #4'],
      },
      {
        what: 'it fails',
        act: ({ hands }) => hands.sicken('k1'),
        tells: ['changed k1|1 #4 running unhealthy (no route to db) addressed'],
      },
      {
        what: "the check's output stays after the container's end",
        act: stopAndKeep('k1'),
        tells: ['changed k1|1 #4 exited unhealthy (no route to db) 137'],
      },
    ],
  },
  {
    what: 'ended containers that stay',
    steps: [
      {
        what: 'a container that writes a last line',
        act: start('t1', 'talks'),
        tells: ['started t1|1 #1', 'changed t1|1 #1 exited 3 "no database"'],
      },
      {
        what: 'a container starts',
        act: start('a1', 'gentle', { ports: [tcp(8080)] }),
        tells: ['started a1|1 #2 8080>80/tcp'],
      },
      {
        what: 'it is stopped and kept',
        act: stopAndKeep('a1', 8_000),
        tells: ['changed a1|1 #2 exited 143 8080>80/tcp'],
      },
      {
        what: 'the port of the kept container is free',
        act: start('b1', 'deaf', { ports: [tcp(8080)] }),
        tells: ['started b1|1 #3 8080>80/tcp'],
      },
      {
        what: 'stop and keep of a container that never existed',
        act: stopAndKeep('c1'),
        tells: ['gone c1|1'],
      },
      {
        what: 'a removal during the stop',
        act: (side) => {
          stopAndKeep('b1', 1_000)(side);
          stop('b1')(side);
        },
        tells: ['changed b1|1 #3 exited 137 8080>80/tcp', 'gone b1|1'],
      },
      { what: 'the kept container is removed', act: stop('a1'), tells: ['gone a1|1'] },
    ],
  },
  {
    what: 'ports',
    steps: [
      {
        what: 'a chosen port',
        act: start('p1', 'deaf', { ports: [tcp(8080)] }),
        tells: ['started p1|1 #1 8080>80/tcp'],
      },
      {
        what: 'a port that another container of ours has',
        act: start('q1', 'deaf', { ports: [tcp(8080)] }),
        tells: ['startFailed q1|1: port taken'],
      },
      {
        what: 'the same port number of the other protocol',
        act: start('u1', 'deaf', { ports: [udp(8080)] }),
        tells: ['started u1|1 #2 8080>80/udp'],
      },
      {
        what: 'a port of the engine’s choice',
        act: start('r1', 'deaf', { ports: [tcp(0)] }),
        tells: ['started r1|1 #3 *>80/tcp'],
      },
      {
        what: 'a port is free after the death of its holder',
        act: async (side) => {
          await side.hands.kill('p1');
          await side.take(1, [], LIMIT_MS);
          start('s1', 'deaf', { ports: [tcp(8080)] })(side);
        },
        tells: ['started s1|1 #4 8080>80/tcp'],
      },
      {
        what: 'somebody starts the dead container, whose port is taken',
        act: ({ hands }) => hands.start('p1').catch(() => undefined),
        tells: [],
      },
      {
        what: 'dead containers lose ports that the engine chose',
        act: ({ hands }) => hands.kill('r1'),
        tells: ['changed r1|1 #3 exited 137 0>80/tcp'],
      },
    ],
  },
];

export const CHAPTERS: Chapter[] = [...DAILY, ...TROUBLE];
