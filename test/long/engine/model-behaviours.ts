import type { ContainerPlan } from '../../../protocol/base/engine.ts';
import type { ImageModel } from '../../../sim/engine/engine.ts';

/** One behaviour of containers, as a program and as the model's description of it. */
interface Behaviour {
  plan: Partial<ContainerPlan>;
  model: Partial<ImageModel>;
}

const shell = (script: string): Partial<ContainerPlan> => ({ command: ['sh', '-c', script] });
/** A check that waits until somebody has decided on the container's health, however long that takes. */
const checkedBy = (check: string): Partial<ContainerPlan> => {
  const Test = ['CMD-SHELL', `until test -f /decided; do sleep 0.05; done; ${check}`];
  const Healthcheck = { Test, Interval: 1.5e8, Timeout: 3.6e12, Retries: 1 };
  return { command: ['sleep', '1000'], options: { Healthcheck } };
};

export const BEHAVIOURS = {
  /** ends quickly when asked to */
  gentle: {
    plan: shell('trap "exit 143" TERM; touch /ready; while :; do sleep 0.05; done'),
    model: { stopMs: 50, stopCode: 143 },
  },
  /** ignores SIGTERM */
  deaf: { plan: { command: ['sleep', '1000'] }, model: { stopMs: Number.POSITIVE_INFINITY } },
  ends0: { plan: shell('exit 0'), model: { exitMs: 5, exitCode: 0 } },
  ends1: { plan: shell('exit 1'), model: { exitMs: 5, exitCode: 1 } },
  /** writes last words, and empty lines after them */
  talks: {
    // Docker does not keep the order of lines that come on both pipes at once.
    plan: shell('echo starting; sleep 0.3; echo "no database" >&2; echo; exit 3'),
    model: { exitMs: 300, exitCode: 3, lastLine: 'no database' },
  },
  ends137: { plan: shell('exit 137'), model: { exitMs: 5, exitCode: 137 } },
  greedy: {
    plan: { command: ['tail', '/dev/zero'], options: { HostConfig: { Memory: 16 * 2 ** 20 } } },
    model: { exitMs: 100, exitCode: 137, isOutOfMemory: true },
  },
  nonsense: { plan: { command: ['/no/such/program'] }, model: { refusal: 'no such file or directory' } },
  /** its check succeeds when it is cured, and fails when it is sickened */
  checked: { plan: checkedBy('test -f /ok'), model: { healthyMs: 150 } },
  /** its check never succeeds */
  sick: { plan: checkedBy('exit 1'), model: { healthyMs: null } },
  /** its check never succeeds, and says why */
  complains: {
    plan: checkedBy('echo "no route to db"; exit 2'),
    model: { healthyMs: null, probe: 'no route to db' },
  },
  unchecked: {
    plan: { command: ['sleep', '1000'], options: { Healthcheck: { Test: ['NONE'] } } },
    model: {},
  },
} satisfies Record<string, Behaviour>;

export type BehaviourName = keyof typeof BEHAVIOURS;

export const imageOf = (behaviour: string): string => `shoal-test/${behaviour}:latest`;

/** Returns what the model knows of an image. All other names are in no registry. */
export function modelOf(image: string): Partial<ImageModel> {
  const found = Object.entries<Behaviour>(BEHAVIOURS).find(([name]) => imageOf(name) === image);
  return found ? found[1].model : { missing: true };
}
