// The set of events that an erasure or a legal hold applies to, as entered in a form.
import { fromWall } from '#lib/time-zone.ts';

/** `from` and `to` are values of `datetime-local` inputs, in the chosen zone. An empty `class` means all classes. */
export type Selection = { filter: string; from: string; to: string; class: string };

export const emptySelection = (): Selection => ({ filter: '', from: '', to: '', class: '' });

const toRfc3339 = (local: string) => (local ? new Date(fromWall(local)).toISOString() : undefined);

/** The request fields that both routes share. */
export const bounds = (selection: Selection) => ({
  from: toRfc3339(selection.from),
  to: toRfc3339(selection.to),
  classes: selection.class ? [selection.class] : undefined,
});
