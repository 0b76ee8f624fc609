// Once a copy of a database has acknowledged an order, no earlier copy acknowledges one that was sent
// afterwards.
import { acknowledged, type History, type Order, orderText, overlap, STACKS } from '../history.ts';

/**
 * Says whether hosts were cut off while the primary's agent or engine did no work, so that nobody could fence
 * a task.
 */
function wasUnfenced({ steps }: History, order: Order): boolean {
  const cuts = steps.filter(({ effect }) => effect === 'cut');
  const silences = steps.filter(
    (step) =>
      step.effect === 'silence' && step.owns.includes(order.stack) && cuts.some((cut) => overlap(cut, step)),
  );
  // The agent that returns needs a moment to find its task.
  return silences.some(({ at, end }) => overlap({ at, end: end + 15_000 }, order));
}

export const oneWriter = (history: History): string[] =>
  STACKS.flatMap((stack) => {
    const copies = [...Map.groupBy(acknowledged(history, stack), ({ copy }) => copy).values()];
    const firstEnd = (orders: Order[]): number => Math.min(...orders.map(({ end }) => end));
    const inTurn = copies.toSorted((a, b) => firstEnd(a) - firstEnd(b));
    return inTurn.flatMap((orders, index) => {
      const next = inTurn[index + 1] ?? [];
      const replacedAt = firstEnd(next);
      const late = orders.find((order) => order.at > replacedAt && !wasUnfenced(history, order));
      return late
        ? [`${orderText(late)}, went to the copy of ${late.copy}, beside that of ${next[0]?.copy}`]
        : [];
    });
  });
