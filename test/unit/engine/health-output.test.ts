/** The output of health checks that is reported with a container. */
import { expect, test } from 'vitest';
import { toObservedContainer } from '../../../agent/drivers/engine/docker/observe.ts';

type Check = [exitCode: number, output: string];

function probeOf(Status: string, checks: Check[]): string | undefined {
  const Log = checks.map(([ExitCode, Output]) => ({ Start: '', ExitCode, Output }));
  const found = {
    Id: 'a1',
    Name: '/web.1',
    Image: 'web',
    State: { Status, ExitCode: 137, OOMKilled: false, FinishedAt: '', Health: { Status: 'unhealthy', Log } },
    Config: { Labels: {} },
    HostConfig: { PortBindings: {} },
    NetworkSettings: { Networks: {}, Ports: {} },
  };
  return toObservedContainer(found, false).probe;
}

const PASSED: Check = [0, ''];
const FAILED: Check = [1, 'no route to db'];
const KILLED: Check = [137, ''];

test('a check that ended together with its container is not reported as failed', () => {
  expect(probeOf('exited', [PASSED, KILLED])).toBeUndefined();
  expect(probeOf('exited', [FAILED, KILLED])).toBe('no route to db');
  expect(probeOf('exited', [PASSED, FAILED])).toBe('no route to db');
});

test('a check that was killed in a running container is reported', () => {
  expect(probeOf('running', [PASSED, KILLED])).toBe('exit code 137');
});
