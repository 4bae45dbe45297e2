<!-- The frame of a panel: its title, state and buttons around its latest result. -->
<script lang="ts" generics="T">
  import type { ComponentProps, Snippet } from 'svelte';
  import type { Resource } from '#lib/api/resource.svelte.ts';
  import CreateAlert from '#lib/rules/CreateAlert.svelte';
  import { ErrorMessage, Icon, Status, type IconName } from '#lib/ui/index.ts';
  import { getBoard } from './board';
  import PanelFrame from './PanelFrame.svelte';

  interface Props {
    title: string;
    description?: string;
    /** Absent if no rule can watch the panel's data. */
    alert?: ComponentProps<typeof CreateAlert>;
    result: Resource<T>;
    isComplete: (data: T) => boolean;
    /** A chart can also be shown as a table. */
    isChart: boolean;
    /** The page on which the query can be explored. */
    link?: { label: string; icon: IconName; href: string };
    /** Replaces the link while the dashboard is being edited. */
    controls?: Snippet;
    children: Snippet<[data: T, asTable: boolean, room: number | undefined]>;
  }
  let { title, description, alert, result, isComplete, isChart, link, controls, children }: Props = $props();

  const isWall = getBoard()?.isWall;
  let asTable = $state(false);
  const current = $derived(result.error ? undefined : result.data);
</script>

<PanelFrame {title} {description} {controls}>
  {#snippet actions()}
    {#if result.loading && current}<span class="note state">Updating…</span>
    {:else if current && !isComplete(current)}
      <span class="mark" title="Incomplete"><Status tone="warn"><span class="state">Incomplete</span></Status></span>
    {/if}
    <div class="panel-buttons">
      {#if isChart && !isWall}
        <button
          class="button ghost"
          type="button"
          title="Show as table"
          aria-label="Show as table: {title}"
          aria-pressed={asTable}
          onclick={() => (asTable = !asTable)}
        >
          <Icon name="table" />
        </button>
      {/if}
      {#if alert && !controls && !isWall}<span class="alert"><CreateAlert {...alert} {title} compact /></span>{/if}
      {#if link && !controls && !isWall}
        <a class="button ghost" title={link.label} aria-label="{link.label}: {title}" href={link.href}>
          <Icon name={link.icon} />
        </a>
      {/if}
    </div>
  {/snippet}
  {#snippet content(room)}
    <ErrorMessage error={result.error} retry={result.reload} />
    {#if current}
      {@render children(current, asTable && isChart, room)}
    {:else if !result.error}
      <p class="loading muted" aria-busy="true">Loading…</p>
    {/if}
  {/snippet}
</PanelFrame>

<style>
  .panel-buttons {
    display: flex;
    margin-inline-end: calc(-1 * var(--s3));
  }
  [aria-pressed='true'] {
    background-color: var(--selected);
    color: var(--accent);
  }
  .mark {
    display: flex;
  }
  .alert {
    display: flex;
  }
  /* The title needs the room, and the page behind the other link has this button too. */
  @container panel (max-width: 270px) {
    .alert:not(:last-child) {
      display: none;
    }
  }
  /* In a narrow panel, the words would need a line of their own, and every refresh would move the page. */
  @container panel (max-width: 400px) {
    .state {
      position: absolute;
      width: 1px;
      overflow: hidden;
      clip-path: inset(50%);
      white-space: nowrap;
    }
    .mark {
      margin-inline: calc(-1 * var(--s2)) calc(-1 * var(--s4));
    }
  }
</style>
