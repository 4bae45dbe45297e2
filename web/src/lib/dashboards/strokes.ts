// The colour and dash pattern of each series of a chart.

export interface Stroke {
  color: string;
  dashes: string;
}

/** The numbers of the colour tokens, in an order in which neighbours differ even on thin lines. */
const COLORS = [1, 4, 2, 3, 5, 7, 8, 6, 9, 10];
const DASHES = ['', '6 4', '1 4', '10 4 1 4', '12 6', '3 6'];
// Log levels keep the colours that they have everywhere else.
const LEVEL_COLORS = new Map([
  ['error', 'var(--bad-mark)'],
  ['warn', 'var(--warn-mark)'],
  ['other', 'var(--neutral-mark)'],
]);

/** Dashes would hide the detail of a `dense` line, so there they begin only when the colours repeat. */
export function strokeOf(name: string, index: number, dense: boolean): Stroke {
  const color = LEVEL_COLORS.get(name) ?? `var(--series-${COLORS[index % COLORS.length]})`;
  const pattern = dense ? Math.floor(index / COLORS.length) : index;
  return { color, dashes: DASHES[pattern % DASHES.length] };
}
