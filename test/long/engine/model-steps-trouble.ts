/** The second half of the table: actions of others, and faults. */
import { imageOf } from './model-behaviours.ts';
import { type Chapter, inventory, LIMIT_MS, pull, start, stop, tcp } from './model-words.ts';

export const TROUBLE: Chapter[] = [
  {
    what: 'containers of others',
    steps: [
      {
        what: "a name that somebody else's container has",
        act: async (side) => {
          await side.hands.makeForeign('mine', 'no labels', [9090]);
          start('mine', 'deaf')(side);
        },
        tells: ['startFailed mine|1: name taken'],
      },
      {
        what: "a port that somebody else's container has",
        act: start('a1', 'deaf', { ports: [tcp(9090)] }),
        tells: ['startFailed a1|1: port taken'],
      },
      { what: "stop of somebody else's container", act: stop('mine'), tells: ['gone mine|1'] },
      {
        what: 'a container of another agent on the same engine',
        act: ({ hands }) => hands.makeForeign('theirs', 'other host'),
        tells: [],
      },
      {
        what: 'a container of another mesh on this host',
        act: ({ hands }) => hands.makeForeign('strange', 'other mesh'),
        tells: [],
      },
      {
        what: 'containers of others die, which is not reported',
        act: async ({ hands }) => {
          await hands.killForeign('theirs');
          await hands.killForeign('strange');
        },
        tells: [],
      },
      {
        what: 'dead containers keep their name, but not their port',
        act: async (side) => {
          await side.hands.killForeign('mine');
          start('mine', 'deaf')(side);
          start('b1', 'deaf', { ports: [tcp(9090)] })(side);
        },
        tells: ['startFailed mine|1: name taken', 'started b1|1 #1 9090>80/tcp'],
      },
    ],
  },
  {
    what: 'people use the engine',
    steps: [
      { what: 'a container starts', act: start('a1', 'deaf'), tells: ['started a1|1 #1'] },
      { what: 'it is killed', act: ({ hands }) => hands.kill('a1'), tells: ['changed a1|1 #1 exited 137'] },
      {
        what: 'it is started again',
        act: ({ hands }) => hands.start('a1'),
        tells: ['changed a1|1 #1 running addressed'],
      },
      { what: 'it is stopped', act: ({ hands }) => hands.stop('a1'), tells: ['changed a1|1 #1 exited 137'] },
      { what: 'it is removed after its end', act: ({ hands }) => hands.remove('a1'), tells: ['gone a1|1'] },
      { what: 'another container starts', act: start('b1', 'deaf'), tells: ['started b1|1 #2'] },
      {
        what: 'it is removed while it runs',
        act: ({ hands }) => hands.remove('b1'),
        tells: ['gone b1|1'],
        may: ['changed b1|1 #2 exited 137'],
      },
      { what: 'a third container starts', act: start('c1', 'deaf'), tells: ['started c1|1 #3'] },
      { what: 'it is paused', act: ({ hands }) => hands.pause('c1'), tells: [] },
      { what: 'stop of a paused container', act: stop('c1', 1_000), tells: ['gone c1|1'] },
      { what: 'a fourth container starts', act: start('d1', 'deaf'), tells: ['started d1|1 #4'] },
      {
        what: 'it is renamed',
        act: ({ hands }) => hands.rename('d1', 'e1'),
        tells: ['inventory: e1 of d1|1 #4 running addressed'],
      },
      { what: 'stop by its old name', act: stop('d1'), tells: ['gone d1|1'] },
      {
        what: 'the renamed container dies',
        act: ({ hands }) => hands.kill('e1'),
        tells: ['changed e1 of d1|1 #4 exited 137'],
      },
      { what: 'stop by its new name', act: stop('e1', 0, 'd1|1'), tells: ['gone e1 of d1|1'] },
    ],
  },
  {
    what: 'lost answers',
    steps: [
      {
        what: 'the answer to a creation is lost',
        act: async (side) => {
          await side.hands.loseAnswers('create');
          start('a1', 'deaf')(side);
        },
        tells: ['started a1|1 #1'],
      },
      {
        what: 'the answer to a start is lost',
        act: async (side) => {
          await side.hands.loseAnswers('start');
          start('b1', 'deaf')(side);
        },
        tells: ['started b1|1 #2'],
      },
      {
        what: 'a container starts, and no more answers come',
        act: async (side) => {
          await side.hands.loseAnswers('start and all after it');
          start('c1', 'deaf')(side);
        },
        tells: ['startFailed c1|1: no answer'],
        may: ['changed c1|1 #3 running addressed'],
        isBlind: true,
      },
      {
        what: 'the container exists',
        act: async (side) => {
          await side.hands.keepAnswers();
          inventory(side);
        },
        tells: ['inventory: a1|1 #1 running addressed, b1|1 #2 running addressed, c1|1 #3 running addressed'],
        may: ['changed c1|1 #3 running addressed'],
      },
      {
        what: 'a second creation after such a time-out',
        act: start('c1', 'deaf'),
        tells: ['started c1|1 #3'],
      },
      {
        what: 'for a new claim, the old container is removed first',
        act: start('c1', 'deaf', { claim: 'c1|2' }),
        tells: ['startFailed c1|2: other claim'],
      },
    ],
  },
  {
    what: 'server errors',
    steps: [
      {
        what: 'an error of a start',
        act: (side) => side.hands.failCalls(() => start('a1', 'deaf')(side)),
        tells: ['startFailed a1|1: server error'],
      },
      {
        what: 'an error of a pull',
        act: (side) => side.hands.failCalls(() => pull(imageOf('deaf'))(side)),
        tells: ['pullFailed shoal-test/deaf:latest: server error'],
      },
      { what: 'no error', act: start('b1', 'deaf'), tells: ['started b1|1 #1'] },
      {
        what: 'an error of a stop, which is tried again',
        act: (side) => side.hands.failCalls(() => stop('b1')(side)),
        tells: ['gone b1|1'],
      },
      {
        what: 'an error of a list, which is tried again',
        act: (side) => side.hands.failCalls(() => inventory(side)),
        tells: ['inventory: none'],
      },
    ],
  },
  {
    what: 'lost events and agents that end',
    steps: [
      { what: 'a container starts', act: start('a1', 'deaf'), tells: ['started a1|1 #1'] },
      {
        what: 'events are lost while it dies',
        act: ({ hands }) => hands.loseEvents(() => hands.kill('a1')),
        tells: ['inventory: a1|1 #1 exited 137'],
      },
      { what: 'another container starts', act: start('b1', 'deaf'), tells: ['started b1|1 #2'] },
      {
        what: 'the agent ends, the container dies, an agent begins',
        act: async ({ hands }) => {
          await hands.endAgent();
          await hands.kill('b1');
          await hands.beginAgent();
        },
        tells: ['up, same engine', 'inventory: a1|1 #1 exited 137, b1|1 #2 exited 137'],
      },
      {
        what: 'the agent ends, but not its containers, which keep their grace',
        act: async (side) => {
          start('b1', 'deaf', { options: { StopTimeout: 3 } })(side);
          await side.take(1, [], LIMIT_MS);
          await side.hands.endAgent();
          await side.hands.beginAgent();
        },
        tells: ['up, same engine', 'inventory: a1|1 #1 exited 137, b1|1 #3 running addressed grace 3000'],
      },
      { what: 'a container is adopted', act: start('b1', 'deaf'), tells: ['started b1|1 #3'] },
      {
        what: 'the agent ends during a start: the container is only created',
        act: async (side) => {
          start('c1', 'deaf')(side);
          await side.hands.endAgent('creating');
          await side.hands.beginAgent();
        },
        tells: [
          'up, same engine',
          'inventory: a1|1 #1 exited 137, b1|1 #3 running addressed grace 3000, c1|1 #4 created',
        ],
      },
      {
        what: 'a start in place of a created container',
        act: start('c1', 'deaf'),
        tells: ['started c1|1 #5'],
      },
      {
        what: 'the agent ends during a stop: the container ends and stays',
        act: async (side) => {
          // The grace lasts until the next agent has seen that the container still runs.
          stop('c1', 5_000)(side);
          await side.hands.endAgent('stopping');
          await side.hands.beginAgent();
        },
        tells: [
          'up, same engine',
          'inventory: a1|1 #1 exited 137, b1|1 #3 running addressed grace 3000, c1|1 #5 running addressed',
          'changed c1|1 #5 exited 137',
        ],
      },
    ],
  },
  {
    what: 'outages',
    steps: [
      { what: 'a container starts', act: start('a1', 'deaf'), tells: ['started a1|1 #1'] },
      {
        what: 'the engine hangs, and a start notices it first',
        act: async (side) => {
          await side.hands.hang();
          start('b1', 'gentle')(side);
        },
        tells: ['startFailed b1|1: no answer', 'down'],
        isBlind: true,
      },
      {
        what: 'a start while it hangs',
        act: start('b1', 'gentle'),
        tells: ['startFailed b1|1: engine is down'],
        isBlind: true,
      },
      {
        what: 'a pull while it hangs',
        act: pull(imageOf('deaf')),
        tells: ['pullFailed shoal-test/deaf:latest: engine is down'],
        isBlind: true,
      },
      { what: 'a list while it hangs', act: inventory, tells: [], isBlind: true },
      // With a grace, so that the container still runs when the list is read.
      { what: 'a stop while it hangs', act: stop('a1', 3_000), tells: [], isBlind: true },
      {
        what: 'the engine continues, and the stop is done',
        act: ({ hands }) => hands.wake(),
        tells: ['up, same engine', 'inventory: a1|1 #1 running addressed', 'gone a1|1'],
      },
      { what: 'another container starts', act: start('b1', 'gentle'), tells: ['started b1|1 #2'] },
      { what: 'a third container starts too', act: start('c1', 'gentle'), tells: ['started c1|1 #3'] },
      {
        what: 'the engine is gone',
        act: ({ hands }) => hands.stopEngine('stopped'),
        tells: ['down'],
        isBlind: true,
      },
      {
        what: 'a start without an engine',
        act: start('d1', 'gentle'),
        tells: ['startFailed d1|1: engine is down'],
        isBlind: true,
      },
      { what: 'a stop without an engine', act: stop('b1'), tells: [], isBlind: true },
      {
        what: 'the engine restarts: containers have ended, and the stop is done',
        act: ({ hands }) => hands.startEngine('stopped'),
        tells: ['up, new engine', 'inventory: b1|1 #2 exited 143, c1|1 #3 exited 143', 'gone b1|1'],
        // The waiting stop may be done before the list is read.
        orTells: ['up, new engine', 'inventory: c1|1 #3 exited 143', 'gone b1|1'],
      },
      { what: 'another start of an ended container', act: start('c1', 'gentle'), tells: ['started c1|1 #4'] },
      {
        // A restart that ends before the agent's next call is no outage, so the test waits until the agent
        // has noticed.
        what: 'an engine with live-restore ends',
        act: ({ hands }) => hands.stopEngine('live-restore'),
        tells: ['down'],
        isBlind: true,
      },
      {
        what: 'it restarts as the same engine, and containers run on',
        act: ({ hands }) => hands.startEngine('live-restore'),
        tells: ['up, same engine', 'inventory: c1|1 #4 running addressed'],
      },
      {
        what: 'the death of a container is reported',
        act: ({ hands }) => hands.kill('c1'),
        tells: ['changed c1|1 #4 exited 137'],
      },
      {
        what: 'an engine with live-restore that has nothing to restore',
        act: async ({ hands }) => {
          await hands.stopEngine('live-restore');
          await hands.startEngine('live-restore');
        },
        tells: ['down', 'up, new engine', 'inventory: c1|1 #4 exited 137'],
      },
      { what: 'a start after that', act: start('c1', 'gentle'), tells: ['started c1|1 #5'] },
      {
        what: 'the power fails and returns',
        act: async ({ hands }) => {
          await hands.stopEngine('power lost');
          await hands.startEngine('power lost');
        },
        tells: ['down', 'up, new engine', 'inventory: c1|1 #5 exited 255'],
      },
    ],
  },
];
