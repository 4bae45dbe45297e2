// The state of a dashboard that lives in the URL: time range, variable values and refresh interval.
import { page } from '$app/state';
import { resource } from '#lib/api/resource.svelte.ts';
import { withoutNamedDays } from '#lib/time-input.ts';
import { parseDuration, resolveRange } from '#lib/time-range.ts';
import { startOfData } from './all-time';
import { lacksValue, needsListing, withListedValues } from './label-values';
import { classesOf, REFRESH_INTERVALS, type Dashboard, type Panel, type Variable } from './schema';
import type { Binding, Context } from './variables';

/** In the URL, "All" for a variable that has another default. */
export const ALL = '$__all';

export const variableParam = (name: string) => `var-${name}`;

function bind(variable: Variable): Binding {
  const given = page.url.searchParams.getAll(variableParam(variable.name)).filter(Boolean);
  const preset = variable.default ?? (variable.required ? variable.options?.[0] : undefined);
  if (given.length === 0 && preset) return { ...variable, values: [preset] };
  return { ...variable, values: given.includes(ALL) ? [] : [...new Set(given)] };
}

type Viewed = Pick<Dashboard, 'from' | 'refresh' | 'variables'> & { panels?: Pick<Panel, 'class'>[] };

/** Far beyond the node's timeout. A connection that has died silently must not freeze a wall display. */
const DELAY_MAX_MS = 5 * 60_000;

let runningQueries = 0;

/** Makes auto-refresh wait for a query: one that is slower than the interval would be cancelled every time. */
export function delayRefresh<T>(query: Promise<T>): Promise<T> {
  runningQueries++;
  const endedOrOverdue = new Promise<void>((release) => {
    const timer = setTimeout(release, DELAY_MAX_MS);
    void Promise.allSettled([query]).then(() => {
      clearTimeout(timer);
      release();
    });
  });
  void endedOrOverdue.then(() => runningQueries--);
  return query;
}

/** Refreshes whenever what `refreshOn` reads changes. Call during component initialization. */
export function createView(dashboard: () => Viewed, refreshOn?: () => unknown) {
  const param = (name: string) => page.url.searchParams.get(name) ?? '';
  let refreshes = $state(0);

  // On a wall display, `today` moves on at midnight.
  const { from, to } = $derived.by(() => {
    void refreshes;
    return withoutNamedDays({ from: param('from') || dashboard().from, to: param('to') || 'now' });
  });
  const every = $derived(
    REFRESH_INTERVALS.find((interval) => interval === (param('refresh') || dashboard().refresh)) ?? '',
  );
  // As text, so that editing a panel or reloading an unchanged document does not rerun every query.
  const bindings = $derived(JSON.stringify(dashboard().variables.map(bind)));
  const classes = $derived(classesOf(dashboard().panels ?? []).join());
  // "Now" is resolved once, so that all panels cover the same period.
  const fromUrl = $derived.by((): Context | undefined => {
    void refreshes;
    refreshOn?.();
    const range = resolveRange({ from, to });
    // A date can hold times up to 8.64e15 ms from the epoch.
    const isValid = range && range.from < range.to && Math.max(-range.from, range.to) < 8.64e15;
    return isValid ? { ...range, bindings: JSON.parse(bindings) } : undefined;
  });

  const fitsData = $derived(from === '0' && classes !== '');
  const needsValues = $derived(fitsData || (fromUrl?.bindings.some(needsListing) ?? false));
  async function complete(context: Context, signal: AbortSignal): Promise<Context> {
    const start = fitsData ? await startOfData(classes.split(','), context.to, signal) : context.from;
    return withListedValues({ ...context, from: start }, signal);
  }
  const completed = resource(async (signal) =>
    fromUrl && needsValues ? delayRefresh(complete(fromUrl, signal)) : fromUrl,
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
    /** Variables need the value of a label, and no series in the time range has one for any of them. */
    get lacksValues() {
      const required = context?.bindings.filter(({ label, required }) => label && required) ?? [];
      return !completed.error && required.length > 0 && required.every(lacksValue);
    },
    refresh,
  };
}

export type View = ReturnType<typeof createView>;
