<!-- The side panel of one event: message, fields, integrity, surrounding events and JSON. -->
<script lang="ts">
  import { onMount } from 'svelte';
  import { request } from '$lib/api';
  import { resource } from '$lib/api/resource.svelte';
  import { setParams } from '$lib/nav';
  import { CopyButton, ErrorMessage, Icon, Severity, Tabs, type IconName } from '$lib/ui';
  import EventContext from './EventContext.svelte';
  import EventFields from './EventFields.svelte';
  import EventIntegrity from './EventIntegrity.svelte';
  import LongText from './LongText.svelte';
  import { eventPath } from './query';
  import { levelOf, messageOf, originOf } from './common';
  import { parseExact, text, truncate, type FieldActions, type Row } from './row';
  import { termPattern } from './terms';
  import { absoluteRange, copyLink, type PanelTab, type SearchUrl } from './url';

  interface Props {
    url: SearchUrl;
    /** The event as the query returned it, if it is among the results. Pipes may have added or removed fields. */
    listed?: Row;
    actions: FieldActions;
    onstep?: (by: number) => void;
    onclose: () => void;
  }

  let { url, listed, actions, onstep, onclose }: Props = $props();

  const TABS: { id: PanelTab; label: string }[] = [
    { id: 'fields', label: 'Fields' },
    { id: 'context', label: 'Surrounding' },
    { id: 'json', label: 'JSON' },
  ];
  let heading: HTMLElement;

  const id = $derived(url.event);
  const loaded = resource(async (signal) => {
    const wanted = id;
    const json = await (await request('GET', eventPath(wanted), undefined, { signal })).text();
    return { id: wanted, json: json.trim(), row: parseExact<Row>(json) };
  });
  const stored = $derived(loaded.data?.id === id ? loaded.data : undefined);
  const event = $derived(stored || listed ? { ...stored?.row, ...listed } : undefined);
  /** A query can read events from the archive, but the routes for one event cannot. */
  const archived = $derived(url.archive && listed !== undefined && loaded.error?.status === 404);
  const time = $derived(text(event?._time));

  function copyEventLink() {
    const at = Date.parse(time);
    const margin = 15 * 60_000;
    copyLink({ ...(at ? absoluteRange(at - margin, at + margin) : {}), live: null });
  }

  onMount(() => heading.focus({ preventScroll: true }));
</script>

{#snippet tool(label: string, icon: IconName, onclick: () => void)}
  <button class="button ghost" type="button" title={label} aria-label={label} {onclick}><Icon name={icon} /></button>
{/snippet}

<section class="panel" aria-label="Event details">
  <header>
    <h2 tabindex="-1" bind:this={heading}>{truncate((event && originOf(event)) || 'Event', 80)}</h2>
    {#if onstep}
      {@render tool('Previous event', 'up', () => onstep(-1))}
      {@render tool('Next event', 'down', () => onstep(1))}
    {/if}
    {@render tool('Copy link to this event', 'link', copyEventLink)}
    {@render tool('Close event details', 'close', onclose)}
  </header>
  {#if loaded.error && !archived}<div class="part">
      <ErrorMessage error={loaded.error} retry={loaded.error.status === 400 ? undefined : loaded.reload} />
    </div>{/if}
  {#if event}
    <div class="part stack">
      <div>
        <p class="mono">
          {#if levelOf(event)}<Severity level={truncate(levelOf(event), 20)} />{/if}
          {time.replace('T', ' ').replace('Z', ' UTC')}
        </p>
        <p class="note">
          {new Date(time).toLocaleString(undefined, { dateStyle: 'medium', timeStyle: 'medium' })} local time{event._time_assumed
            ? '. Time of arrival: the event had none.'
            : ''}
        </p>
      </div>
      {#if messageOf(event)}{#key id}<LongText
            value={messageOf(event)}
            lines={8}
            terms={termPattern(url.q)}
          />{/key}{/if}
    </div>
    <div class="tabs">
      <Tabs
        label="Event details"
        tabs={TABS}
        value={url.tab}
        onchange={(tab) => setParams({ tab: tab === 'fields' ? null : tab }, { replace: true })}
      />
    </div>
    <div role="tabpanel" aria-label={TABS.find((tab) => tab.id === url.tab)?.label}>
      {#if archived && url.tab !== 'fields'}
        <p class="part muted">Not available for an event that is only in the archive.</p>
      {:else if url.tab === 'context'}
        <div class="part"><EventContext {event} {url} /></div>
      {:else if url.tab === 'json'}
        {#if stored}
          <div class="part stack">
            <CopyButton text={stored.json} label="Copy JSON" />
            {#key id}<LongText value={stored.json} length={5000} />{/key}
          </div>
        {/if}
      {:else}
        <div class="part">
          {#key id}<EventFields {event} {actions} />{/key}
        </div>
        <div class="part">
          {#if archived}<p class="muted">
              This event was read from the archive, so it has no proof here.
            </p>{:else}<EventIntegrity {id} />{/if}
        </div>
      {/if}
    </div>
  {:else if !loaded.error}
    <p class="part muted">Loading…</p>
  {/if}
</section>

<style>
  .panel {
    position: relative;
    grid-area: event;
    min-width: 0;
    overflow: auto;
    border-inline-start: 1px solid var(--line);
    background: var(--surface);
    scroll-padding-top: 56px;
  }
  @media (max-width: 1279px) {
    .panel {
      position: fixed;
      z-index: 20;
      inset: 0 0 0 auto;
      width: min(100%, 480px);
      box-shadow: var(--shadow);
    }
  }
  header {
    position: sticky;
    z-index: 1;
    top: 0;
    display: flex;
    align-items: center;
    padding-inline: var(--gutter) var(--s1);
    border-bottom: 1px solid var(--line);
    background: var(--surface);
  }
  h2 {
    flex: 1;
    min-width: 0;
    overflow: hidden;
    text-overflow: ellipsis;
    white-space: nowrap;
  }
  .part {
    padding: var(--s3) var(--gutter);
  }
  .part + .part {
    border-top: 1px solid var(--line);
  }
  .tabs {
    padding-inline: 6px;
    border-bottom: 1px solid var(--line);
  }
</style>
