// The state of a dashboard that lives in the URL: time range, variable values and refresh interval.
import { page } from '$app/state';
import { resource } from '$lib/api/resource.svelte';
import { parseDuration, resolveRange } from '$lib/time-range';
import { lacksValue, withFirstValues } from './label-values';
import type { Dashboard } from './schema';
import type { Context } from './variables';

export const REFRESH_INTERVALS = ['10s', '1m', '5m'];

export const variableParam = (name: string) => `var-${name}`;

let runningQueries = 0;

/** Makes auto-refresh wait for a query: one that is slower than the interval would be cancelled every time. */
export function delayRefresh<T>(query: Promise<T>): Promise<T> {
  runningQueries++;
  return query.finally(() => runningQueries--);
}

/** Refreshes whenever what `refreshOn` reads changes. Call during component initialization. */
export function createView(dashboard: () => Pick<Dashboard, 'from' | 'variables'>, refreshOn?: () => unknown) {
  const param = (name: string) => page.url.searchParams.get(name) ?? '';
  let refreshes = $state(0);

  const from = $derived(param('from') || dashboard().from);
  const to = $derived(param('to') || 'now');
  const every = $derived(REFRESH_INTERVALS.find((interval) => interval === param('refresh')) ?? '');
  // As text, so that editing a panel or reloading an unchanged document does not rerun every query.
  const bindings = $derived(
    JSON.stringify(
      dashboard().variables.map((variable) => ({ ...variable, value: param(variableParam(variable.name)) })),
    ),
  );
  // "Now" is resolved once, so that all panels cover the same period.
  const fromUrl = $derived.by((): Context | undefined => {
    void refreshes;
    refreshOn?.();
    const range = resolveRange({ from, to });
    // A date can hold times up to 8.64e15 ms from the epoch.
    const isValid = range && range.from < range.to && Math.max(-range.from, range.to) < 8.64e15;
    return isValid ? { ...range, bindings: JSON.parse(bindings) } : undefined;
  });

  const needsValues = $derived(fromUrl?.bindings.some(lacksValue) ?? false);
  const completed = resource(async (signal) =>
    fromUrl && needsValues ? delayRefresh(withFirstValues(fromUrl, signal)) : fromUrl,
  );
  // If the values cannot be listed, the panels run without them and show why.
  const context = $derived(needsValues && !completed.error ? completed.data : fromUrl);

  const refresh = () => void refreshes++;

  $effect(() => {
    if (!every) return;
    const timer = setInterval(() => document.hidden || runningQueries || refresh(), parseDuration(every));
    return () => clearInterval(timer);
  });

  return {
    get range() {
      return { from, to };
    },
    get every() {
      return every;
    },
    get isValid() {
      return fromUrl !== undefined;
    },
    /** Undefined if the time range is invalid, and until required variables have their first values. */
    get context() {
      return context;
    },
    /** The first variable needs a value, and no series in the time range has one. */
    get lacksFirstValue() {
      return !completed.error && (context?.bindings.slice(0, 1).some(lacksValue) ?? false);
    },
    refresh,
  };
}

export type View = ReturnType<typeof createView>;
