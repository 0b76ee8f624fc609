/** A virtual mesh whose hosts probe their containers as agents do. A function stands for the applications. */

import { type FrontPageWatch, probeFrontPagesIfDue } from '../../../agent/features/checks/page-watch.ts';
import { parseAddressRange } from '../../../protocol/base/addresses/range.ts';
import { type FrontPageResponse, NO_HTTP_STATUS } from '../../../protocol/base/formats/probed.ts';
import { frontPageProbePlanner, recordedProbeResults } from '../../../protocol/views/queries/probed.ts';
import { observe } from '../../../sim/engine/driver.ts';
import type { Host } from '../../../sim/machine/host.ts';
import { runFor, stateOf } from '../../../sim/mesh/mesh.ts';
import { usersMesh } from './users.ts';

type AnswerOf = (image: string) => Partial<FrontPageResponse>;

/** Returns a function that requests those front pages of a host's containers that are due. */
export function createProber(answerOf: AnswerOf): (host: Host) => Promise<void> {
  const watches = new Map<string, FrontPageWatch>();
  return async (host) => {
    const state = stateOf(host);
    for (const { seen, plan } of host.engine.containers.values()) {
      if (seen.state !== 'running') continue;
      const watch = watches.get(seen.name) ?? { ...recordedProbeResults(state, seen), dueAt: 0 };
      watches.set(seen.name, watch);
      async function judge(endpoint: string): Promise<FrontPageResponse> {
        const port = Number(endpoint.split(':')[1]);
        const silence = { status: NO_HTTP_STATUS, to: undefined, flaw: undefined };
        return seen.listening?.includes(port) === false ? silence : { ...silence, ...answerOf(plan.image) };
      }
      await probeFrontPagesIfDue(watch, frontPageProbePlanner(state)(seen), state.now, judge);
      seen.probed = watch.probed;
      observe(host.engine, seen.name);
    }
  };
}

export function probedMesh(hosts: number, answerOf: AnswerOf) {
  const users = usersMesh(hosts, { range: parseAddressRange('10.208.0.0/21')! });
  const probeAll = createProber(answerOf);

  async function run(seconds: number): Promise<void> {
    for (let second = 0; second < seconds; second++) {
      await Promise.all(users.mesh.hosts.map(probeAll));
      runFor(users.mesh, 1_000);
    }
  }
  return { ...users, run };
}
