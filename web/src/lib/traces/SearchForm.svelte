<!-- What to search for: a form or TraceQL. Both write to the URL, where `q` holds TraceQL. -->
<script lang="ts">
  import { resource } from '#lib/api/resource.svelte.ts';
  import { coarseJson, type Context } from '#lib/dashboards/variables.ts';
  import { capitalize } from '#lib/format.ts';
  import { keepOnSignIn, navigate, setParams, type Params } from '#lib/nav.ts';
  import SuggestingField from '#lib/schedules/SuggestingField.svelte';
  import QueryEditor from '#lib/search/QueryEditor.svelte';
  import { shortcuts } from '#lib/shortcuts.svelte.ts';
  import { Card, Field, Tabs } from '#lib/ui/index.ts';
  import { fetchAttributeValues } from './api';
  import { durationError, NO_FILTER, SERVICE, STATUSES, toTraceql, type TraceFilter } from './filter';
  import { pastedTraceId } from './id';
  import { traceql } from './language';
  import OpenById from './OpenById.svelte';

  interface Props {
    filter: TraceFilter;
    /** Empty while the form is used. */
    query: string;
    context: Context;
    /** Called when the same search is asked for again. */
    onrepeat: () => void;
  }
  let { filter, query, context, onrepeat }: Props = $props();

  const TABS = [
    { id: 'form', label: 'Filters' },
    { id: 'traceql', label: 'TraceQL' },
  ];
  const STATUS_OPTIONS = ['', ...STATUSES].map((value) => ({ value, label: capitalize(value || 'any') }));

  let form: HTMLFormElement;
  let isSubmitted = $state(false);
  // The inputs follow the URL until they are edited.
  let { service, operation, status, min, max } = $derived(filter);
  let text = $derived(query);
  const draft = $derived({ service, operation, status, min, max });

  // As text, so that not every search loads the suggestions again.
  const period = $derived(coarseJson(context, 60_000));
  const language = $derived(traceql(JSON.parse(period)));
  const services = resource((signal) => fetchAttributeValues(SERVICE, '{}', JSON.parse(period), signal));
  const ofService = $derived(toTraceql({ service: services.data?.includes(service) ? service : '' }));
  const operations = resource((signal) => fetchAttributeValues('name', ofService, JSON.parse(period), signal));

  const draftParams = (): Params => (query ? { ...NO_FILTER, q: text.trim() || '{}' } : draft);

  function search(event?: Event) {
    event?.preventDefault();
    const traceId = pastedTraceId(text);
    if (traceId) return navigate(`/traces/${traceId}`);
    isSubmitted = true;
    if (!query && (durationError(min) || durationError(max))) return;
    isSubmitted = false;
    const isSame = query ? text.trim() === query : toTraceql(draft) === toTraceql(filter);
    return isSame ? onrepeat() : setParams(draftParams());
  }

  /** An ID that is pasted into a query, or into other text, is a part of that. */
  function openPasted(event: ClipboardEvent) {
    const { target } = event;
    const isInput = target instanceof HTMLInputElement || target instanceof HTMLTextAreaElement;
    const traceId = pastedTraceId(event.clipboardData?.getData('text') ?? '');
    if (!traceId || (isInput && target.value !== '') || document.querySelector('dialog:modal')) return;
    event.preventDefault();
    void navigate(`/traces/${traceId}`);
  }

  const switchTo = (tab: string) =>
    setParams(tab === 'form' ? { q: null } : { ...draft, q: query || toTraceql(draft) });

  keepOnSignIn(draftParams);
  shortcuts('Traces', [
    { keys: '/', label: 'Edit the search', run: () => form.querySelector<HTMLElement>('input, textarea')?.focus() },
  ]);
</script>

<svelte:document onpaste={openPasted} />

<Card flush>
  <div class="row bar">
    <Tabs label="Search with" tabs={TABS} value={query ? 'traceql' : 'form'} onchange={switchTo} />
    <OpenById />
  </div>
  <form aria-label="Search for traces" bind:this={form} onsubmit={search}>
    {#if query}
      <div class="wide"><QueryEditor label="TraceQL query" bind:value={text} {language} onrun={search} /></div>
    {:else}
      <div class="wide">
        <SuggestingField label="Service" placeholder="Any" suggestions={services.data ?? []} bind:value={service} />
      </div>
      <div class="wide">
        <SuggestingField
          label="Operation"
          placeholder="Any"
          suggestions={operations.data ?? []}
          bind:value={operation}
        />
      </div>
      <div><Field label="Status" options={STATUS_OPTIONS} bind:value={status} /></div>
      <div>
        <Field
          label="Min. duration"
          placeholder="e.g. 250ms"
          error={isSubmitted ? durationError(min) : ''}
          bind:value={min}
        />
      </div>
      <div>
        <Field
          label="Max. duration"
          placeholder="e.g. 1.5s"
          error={isSubmitted ? durationError(max) : ''}
          bind:value={max}
        />
      </div>
    {/if}
    <button class={['button primary', { 'below-labels': !query }]} type="submit">Search</button>
  </form>
</Card>

<style>
  .bar {
    justify-content: space-between;
    padding-inline: 6px var(--s4);
    border-bottom: 1px solid var(--line);
  }
  form {
    display: flex;
    flex-wrap: wrap;
    align-items: start;
    gap: 0 var(--s3);
    padding: var(--s3) var(--s4) var(--s2);
  }
  form > div {
    flex: 1 1 110px;
    min-width: 0;
  }
  form > .wide {
    flex: 6 1 200px;
  }
  .below-labels {
    margin-top: 1lh;
  }
</style>
