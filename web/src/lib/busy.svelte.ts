// Keeps the attribute `data-busy` on <html> while the page is about to change because of what the user did.
// Browser tests wait for it to go. Live updates and polls do not count, since they never end.
//
// It is not `aria-busy`, with which a screen reader may hold back the whole page for one slow request.

/** The first piece of work is the start of the application, for which `app.html` has the attribute already. */
let unfinished = 1;

function count(change: 1 | -1): void {
  unfinished += change;
  document.documentElement.toggleAttribute('data-busy', unfinished > 0);
}

/** Returns the function that ends the work. */
function begin(): () => void {
  count(1);
  return () => count(-1);
}

export const endStartup = () => count(-1);

/** The page is busy until `work` has succeeded or failed. */
export function busyUntil<T>(work: Promise<T>): Promise<T> {
  return work.finally(begin());
}

/** The page is busy as long as a reactive condition holds. Call during component initialization. */
export function busyWhile(condition: () => boolean): void {
  $effect(() => (condition() ? begin() : undefined));
}
