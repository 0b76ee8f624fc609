// An acknowledged order has its row and its file, unless a restore of that volume took it or an alert has
// named its time.
import { acknowledged, type History, mayHaveActed, orderText, overlap, toldSpans } from '../history.ts';

export function noSilentLoss(history: History): string[] {
  const { look, commands } = history;
  if (!look) return [];
  return Object.entries(look.items).flatMap(([volume, items]) => {
    const kept = new Set(items);
    const restored = commands
      .filter(mayHaveActed)
      .flatMap(({ restores, end }) =>
        restores?.volumes.includes(volume) ? [{ at: restores.since, end }] : [],
      );
    const excuses = [...restored, ...toldSpans(history, volume)];
    const lost = acknowledged(history, volume.replace(/_.*/, '')).filter(
      (order) =>
        order.end < look.at && !kept.has(order.item) && !excuses.some((span) => overlap(span, order)),
    );
    const [first, last] = [lost[0], lost.at(-1)];
    return first && last
      ? [`${volume} has lost ${lost.length}, from ${orderText(first)}, to ${orderText(last)}`]
      : [];
  });
}
