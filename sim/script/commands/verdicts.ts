/** Commands that show membership as each host sees it: states, observers, verdicts. */

import type { State } from '../../../protocol/base/state.ts';
import { currentObservers } from '../../../protocol/membership/verdict/observers.ts';
import { judgeHost, votersOn, votesAbout } from '../../../protocol/membership/verdict/verdict.ts';
import { hostName, hostState, knownHosts, peerOf } from '../../../protocol/membership/verdict/view.ts';
import { word } from '../parse.ts';
import { agreed, type Handler, hostNamed, viewsOn } from '../session.ts';

export const verdictCommands: Record<string, Handler> = {
  /** `states`: how each host judges the others; hosts that agree share a line */
  states: (session, args) => {
    const told = viewsOn(session, args).map(({ name, state }) => ({ name, lines: [statesIn(state)] }));
    return agreed(told);
  },

  /** `judge c on=a`: a's verdict on c from the alerts held at this moment, and whose they are */
  judge: (session, args) => {
    const subject = word(args, 0, 'a host');
    const told = viewsOn(session, args)
      .filter(({ name }) => name !== subject)
      .map(({ name, state }) => {
        const host = hostNamed(state, subject);
        return { name, lines: [`${judgeHost(state, host, peerOf(state, host))} (${evidence(state, host)})`] };
      });
    return agreed(told);
  },

  /** `observers c`: the hosts that watch c */
  observers: (session, args) => {
    const told = viewsOn(session, args).map(({ name, state }) => {
      const observers = currentObservers(state, hostNamed(state, word(args, 0, 'a host')));
      return {
        name,
        lines: [
          observers
            .map((host) => hostName(state, host))
            .sort()
            .join(' '),
        ],
      };
    });
    return agreed(told);
  },
};

function statesIn(state: State): string {
  const others = knownHosts(state).filter(
    (host) => host !== state.self && hostState(state, host) !== 'alive',
  );
  const named = others.map((host) => `${hostName(state, host)} ${hostState(state, host)}`).sort();
  return named.length > 0 ? named.join(', ') : 'all alive';
}

function evidence(state: State, host: string): string {
  const voters = votersOn(state, host);
  const alerts = [...votesAbout(state, host)]
    .map(([by, { says }]) => `${hostName(state, by)}: ${says}${voters.includes(by) ? '' : ', not counted'}`)
    .sort();
  const among = `voters ${voters
    .map((voter) => hostName(state, voter))
    .sort()
    .join(' ')}`;
  return [among, ...alerts].join('; ');
}
