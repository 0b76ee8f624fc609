/** Returns the seeds that `SHOAL_SEQUENCES` names, as in `3,100-199`, or else the usual ones. */
export const seedsOr = (usual: string): number[] =>
  (process.env['SHOAL_SEQUENCES'] ?? usual).split(',').flatMap((range) => {
    const [first = 0, last = first] = range.split('-').map(Number);
    return Array.from({ length: last - first + 1 }, (_, at) => first + at);
  });
