/**
 * The moves that this tab has begun. They are kept outside the screen, so that one can look elsewhere
 * meanwhile.
 */
import { signal } from '@preact/signals';
import { stream } from '../../connection/index.ts';
import { limitBody } from './bandwidth.tsx';

export interface Move {
  to: string;
  operation: string;
  /** what happens now */
  progress: string[];
  messages: string[];
  /** null while the move runs */
  outcome: 'moved' | Error | null;
}

export const moves = signal<Record<string, Move | undefined>>({});

export function forgetMove(volume: string): void {
  const { [volume]: _, ...others } = moves.value;
  moves.value = others;
}

/** Resolves once the agent has begun the move, and rejects if the agent refuses it at once. */
export const beginMove = (volume: string, to: string, limit: number): Promise<void> =>
  new Promise((begun, refused) => {
    let move: Move | undefined;
    const note = (news: Partial<Move>): void => {
      move = { to, operation: '', progress: [], messages: [], outcome: null, ...move, ...news };
      moves.value = { ...moves.value, [volume]: move };
      begun();
    };
    stream(
      'POST /volumes/:volume/move',
      { params: { volume }, body: { to, ...limitBody(limit) } },
      {
        line(line) {
          if ('operation' in line) note({ operation: line.operation.id });
          else if ('progress' in line) note({ progress: line.progress });
          else if ('note' in line) note({ messages: [...(move?.messages ?? []), line.note] });
          else if ('message' in line) note({ messages: [...(move?.messages ?? []), line.message] });
          else if ('result' in line) note({ outcome: 'moved' });
          else if ('error' in line) note({ outcome: new Error(line.error.message) });
        },
        end(
          error = new Error('the host did not report a result: check the list to see where the volume is'),
        ) {
          if (!move) refused(error);
          else if (move.outcome === null) note({ outcome: error });
        },
      },
    );
  });
