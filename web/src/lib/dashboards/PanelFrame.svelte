<!-- The box of a panel. In a cell of fixed height it tells its content how much room there is, and scrolls the rest. -->
<script lang="ts">
  import type { Snippet } from 'svelte';
  import { Icon, Popover, Text } from '#lib/ui/index.ts';

  interface Props {
    title: string;
    description?: string;
    actions?: Snippet;
    controls?: Snippet;
    content: Snippet<[room: number | undefined]>;
  }
  let { title, description, actions, controls, content }: Props = $props();

  /** Above and below a chart, in pixels. */
  const PADDING = 24;
  let body = $state<HTMLElement>();
  let height = $state(0);
  let contentHeight = $state(0);
  const room = $derived(height && body?.closest('[data-sized]') ? height - PADDING : undefined);
  const scrolls = $derived(contentHeight > height + 1);

  function limitTables({ style }: HTMLElement) {
    style.setProperty('--table-height', room ? `${room + PADDING / 2}px` : null);
  }
</script>

<section>
  <header>
    <h2><Text text={title} /></h2>
    {#if description}
      <div class="about">
        <Popover label="About {title}" bare>
          {#snippet trigger()}<Icon name="info" /><span class="sr-only">About <Text text={title} /></span>{/snippet}
          <p><Text text={description} /></p>
        </Popover>
      </div>
    {/if}
    {#if actions}<div class="row">{@render actions()}</div>{/if}
  </header>
  {@render controls?.()}
  <!-- svelte-ignore a11y_no_noninteractive_tabindex (it scrolls, so the keyboard must reach it) -->
  <div
    class={['body', { scrolls }]}
    role="group"
    aria-label={scrolls ? title : undefined}
    tabindex={scrolls ? 0 : undefined}
    bind:this={body}
    bind:offsetHeight={height}
    {@attach limitTables}
  >
    <div class="content" bind:clientHeight={contentHeight}>{@render content(room)}</div>
  </div>
</section>

<style>
  section {
    display: flex;
    flex-direction: column;
    min-width: 0;
    border: 1px solid var(--line);
    border-radius: var(--round);
    background: var(--surface);
  }
  header {
    display: flex;
    align-items: center;
    justify-content: end;
    gap: 0 var(--s3);
    padding-inline: var(--s4);
    border-bottom: 1px solid var(--line);
  }
  h2 {
    flex: 1 1 9ch;
    min-height: var(--touch);
    align-content: center;
    overflow-wrap: anywhere;
  }
  /* With one more button, a narrow panel would leave its title no room. */
  header:has(.about) {
    flex-wrap: wrap;
  }
  .about {
    margin-inline: calc(-1 * var(--s3));
  }
  p {
    max-width: 60ch;
    padding: var(--s2);
    white-space: pre-wrap;
    overflow-wrap: anywhere;
  }
  .row {
    flex-wrap: nowrap;
  }
  .body {
    position: relative;
    flex: 1 1 auto;
    min-height: 0;
    outline-offset: -2px;
  }
  .scrolls {
    overflow: hidden auto;
  }
  .content {
    display: flow-root;
  }
  .content > :global(:is(.notice, .loading)) {
    margin: var(--s3) var(--s4);
  }
  :global([data-sized]) h2 {
    font-size: var(--size-body);
  }
</style>
