<!-- The side panel of one event: message, fields, integrity, surrounding events and JSON. -->
<script lang="ts">
  import { onMount } from 'svelte';
  import { request } from '#lib/api/index.ts';
  import { resource } from '#lib/api/resource.svelte.ts';
  import OriginLinks from '#lib/entities/OriginLinks.svelte';
  import { formatTime } from '#lib/format.ts';
  import { setParams } from '#lib/nav.ts';
  import { preferences } from '#lib/preferences.svelte.ts';
  import { shortcuts } from '#lib/shortcuts.svelte.ts';
  import { offsetName } from '#lib/time-zone.ts';
  import { CopyButton, ErrorMessage, Icon, reveal, Severity, Tabs, Time, type IconName } from '#lib/ui/index.ts';
  import Resizer from '#lib/ui/Resizer.svelte';
  import { colouredMessageOf, levelOf, messageOf, originOf } from './common';
  import EventContext from './EventContext.svelte';
  import EventFields from './EventFields.svelte';
  import EventIntegrity from './EventIntegrity.svelte';
  import LongText from './LongText.svelte';
  import { eventPath } from './query';
  import { indentJson } from './readable';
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
  let body: HTMLElement;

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

  const terms = $derived(termPattern(url.q));
  const isContext = $derived(url.tab === 'context');
  /** With all digits of the second. */
  const exactTime = $derived(`${formatTime(time)}${/\.\d+/.exec(time)?.[0] ?? ''} ${offsetName(Date.parse(time))}`);
  /** It stays while stepping from one event to the next. */
  let fieldFilter = $state('');

  function showTab(tab: PanelTab) {
    body.scrollTop = 0;
    void setParams({ tab: tab === 'fields' ? null : tab }, { replace: true });
  }

  function toggleSize() {
    void setParams({ pane: url.maximised ? null : 'full', ...(isContext && { tab: null }) }, { replace: true });
  }

  shortcuts('Event', [{ keys: 'm', label: 'Maximise or restore the event', run: toggleSize }]);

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

<section class={['panel', { maximised: url.maximised }]} aria-label="Event details">
  {#if !url.maximised}
    <Resizer
      label="Width of event details"
      edge="left"
      min={320}
      max={2400}
      onresize={(width) => (preferences.eventPaneWidth = width)}
    />
  {/if}
  <header>
    <h2 tabindex="-1" bind:this={heading}>
      {#if event && originOf(event)}<OriginLinks row={event} />{:else}Event{/if}
    </h2>
    {#if onstep}
      {@render tool('Previous event', 'up', () => onstep(-1))}
      {@render tool('Next event', 'down', () => onstep(1))}
    {/if}
    {@render tool('Copy link to this event', 'link', copyEventLink)}
    <span class="size">
      {@render tool(url.maximised ? 'Restore size' : 'Maximise', url.maximised ? 'restore' : 'maximise', toggleSize)}
    </span>
    {@render tool('Close event details', 'close', onclose)}
  </header>
  {#if event}
    <div class="tabs">
      <Tabs label="Event details" tabs={TABS} value={url.tab} onchange={showTab} />
    </div>
  {/if}
  <div class="body" bind:this={body}>
    {#if loaded.error && !archived}<div class="part">
        <ErrorMessage error={loaded.error} retry={loaded.error.status === 400 ? undefined : loaded.reload} />
      </div>{/if}
    {#if event}
      <div role="tabpanel" class={{ context: isContext }} aria-label={TABS.find((tab) => tab.id === url.tab)?.label}>
        {#if archived && url.tab !== 'fields'}
          <p class="part muted">Not available for an event that is only in the archive.</p>
        {:else if isContext}
          {#if stored}<EventContext event={stored.row} {url} {terms} />{/if}
        {:else if url.tab === 'json'}
          {#if stored}
            <div class="part stack">
              <CopyButton text={stored.json} label="Copy JSON" />
              {#key id}<LongText value={stored.json} length={20_000} format={indentJson} />{/key}
            </div>
          {/if}
        {:else}
          {const message = $derived(colouredMessageOf(event))}
          <div class="part stack">
            <div class="when">
              <div>
                <p class="mono">
                  {#if levelOf(event)}<Severity level={reveal(truncate(levelOf(event), 20))} />{/if}
                  {exactTime}
                </p>
                <p class="note">
                  <Time value={time} format="ago" />{event._time_assumed
                    ? '. This is when it arrived, since it had no timestamp.'
                    : ''}
                </p>
              </div>
              {#if message}<CopyButton text={messageOf(event)} label="Copy message" iconOnly />{/if}
            </div>
            {#if message}
              {#key id}<LongText
                  value={message}
                  lines={url.maximised ? 30 : 12}
                  length={url.maximised ? 5000 : 800}
                  {terms}
                />{/key}
            {/if}
          </div>
          <div class="part">
            {#key id}<EventFields {event} {actions} {terms} bind:wanted={fieldFilter} />{/key}
          </div>
          <div class="part">
            {#if archived}<p class="muted">
                This event is only in the archive, so this page cannot prove that it is unchanged.
              </p>{:else}<EventIntegrity {id} />{/if}
          </div>
        {/if}
      </div>
    {:else if !loaded.error}
      <p class="part muted">Loading…</p>
    {/if}
  </div>
</section>

<style>
  .panel {
    position: relative;
    grid-area: event;
    min-width: 0;
    min-height: 0;
    display: flex;
    flex-direction: column;
    background: var(--surface);
  }
  .panel:not(.maximised) {
    --gutter: 20px;
    box-shadow: -1px 0 var(--line);
  }
  .maximised {
    position: absolute;
    z-index: 3;
    inset: 0;
    grid-area: auto;
  }
  .body,
  .context {
    position: relative;
    display: flex;
    flex: 1;
    flex-direction: column;
  }
  .body {
    min-height: 0;
    overflow: auto;
  }
  .when {
    display: flex;
    align-items: center;
    justify-content: space-between;
    margin-inline-end: calc(var(--s1) - var(--gutter));
  }
  @media (max-width: 1279px) {
    .panel {
      position: fixed;
      z-index: 20;
      inset: 0 0 0 auto;
      width: min(100%, var(--chosen-width, 480px));
    }
    .panel:not(.maximised) {
      box-shadow: var(--shadow);
    }
    .maximised {
      width: 100%;
    }
  }
  @media (max-width: 699px) {
    .panel:not(.maximised) {
      --gutter: inherit;
      width: 100%;
    }
    .size {
      display: none;
    }
  }
  header {
    display: flex;
    align-items: center;
    padding-inline: var(--gutter) var(--s1);
    border-bottom: 1px solid var(--line);
    background: var(--surface);
  }
  h2 {
    display: flex;
    align-items: baseline;
    margin-inline-end: auto;
    min-width: 0;
    overflow: hidden;
    white-space: pre;
  }
  .part {
    padding: var(--s3) var(--gutter);
  }
  .part + .part {
    border-top: 1px solid var(--line);
  }
  .tabs {
    padding-inline: calc(var(--gutter) - 10px);
    border-bottom: 1px solid var(--line);
  }
</style>
