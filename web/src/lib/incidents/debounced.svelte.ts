// Follows a reactive value once it has stopped changing. Call during component initialization.
import { busyWhile } from '#lib/busy.svelte.ts';

export function debounced<T>(read: () => T, ms = 250): { readonly value: T } {
  let value = $state.raw(read());
  const latest = $derived(read());
  $effect(() => {
    const next = latest;
    const timer = setTimeout(() => (value = next), ms);
    return () => clearTimeout(timer);
  });
  busyWhile(() => !Object.is(value, latest));
  return {
    get value() {
      return value;
    },
  };
}
