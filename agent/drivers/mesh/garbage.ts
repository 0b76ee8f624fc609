/**
 * Frees the buffers that a large call leaves behind. Each byte is copied several times on its way, and V8
 * would let 64 MB of such copies gather, because they lie outside its heap.
 */

const COLLECT_AFTER_BYTES = 2 * 1024 * 1024;

let carried = 0;

export function countCarried(bytes: number): void {
  carried += bytes;
  if (carried < COLLECT_AFTER_BYTES) return;
  carried = 0;
  globalThis.gc?.({ type: 'minor' });
}
