// An acknowledged order has its row and its file, unless a restore took it or an alert has named its time.
import { acknowledged, type History, mayHaveActed, orderText, overlap, toldSpans } from '../history.ts';

export function noSilentLoss(history: History): string[] {
  const { look, commands } = history;
  if (!look) return [];
  return Object.entries(look.items).flatMap(([stack, items]) => {
    const kept = new Set(items);
    const restored = commands
      .filter(mayHaveActed)
      .flatMap(({ restores, end }) => (restores?.stack === stack ? [{ at: restores.since, end }] : []));
    const excuses = [...restored, ...toldSpans(history, stack)];
    const lost = acknowledged(history, stack).filter(
      (order) =>
        order.end < look.at && !kept.has(order.item) && !excuses.some((span) => overlap(span, order)),
    );
    const [first, last] = [lost[0], lost.at(-1)];
    return first && last ? [`${lost.length} are lost, from ${orderText(first)}, to ${orderText(last)}`] : [];
  });
}
