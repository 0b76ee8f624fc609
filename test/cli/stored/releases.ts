/** The releases whose data is kept here, each in the folder of its name. Their hosts listen in `subnet`. */
export const RELEASES = [
  { name: '0.1.0', commit: 'd3e5e5d', subnet: '127.83.7' },
  { name: '0.2', commit: '3940b113', subnet: '127.83.8' },
];
