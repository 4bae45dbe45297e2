<!-- A page of the manual, with its table of contents. -->
<script lang="ts">
  import Markdown from '#lib/manual/Markdown.svelte';
  import { href } from '#lib/nav.ts';
  import { session } from '#lib/session.svelte.ts';
  import { Page } from '#lib/ui/index.ts';
  import { MediaQuery } from 'svelte/reactivity';

  let { data } = $props();

  const isWide = new MediaQuery('min-width: 1000px');
  const contents = $derived([...data.article.headings.values()].filter(({ depth }) => depth === 2 || depth === 3));
</script>

<div class="manual">
  <Page title={data.article.title} kind="Manual">
    {#snippet actions()}
      {#if data.article.file !== 'README.md'}<a class="button" href={href('/manual')}>All pages of the manual</a>{/if}
      {#if !session.user && !session.open}<a class="button" href={href('/')}>Sign in</a>{/if}
    {/snippet}
    <div class="stack layout" data-dense>
      {#if contents.length}
        <nav aria-label="On this page">
          <details open={isWide.current}>
            <summary>On this page</summary>
            {#each contents as { title, anchor, depth } (anchor)}
              <a href="#{anchor}" class={{ nested: depth > 2 }}>{title}</a>
            {/each}
          </details>
        </nav>
      {/if}
      <Markdown article={data.article} />
    </div>
  </Page>
</div>

<style>
  .manual {
    width: min(100%, 1200px);
    margin-inline: auto;
  }
  summary {
    font-weight: var(--bold);
    outline-offset: -2px;
  }
  nav a {
    display: block;
    align-content: center;
    min-height: var(--row);
    padding: 2px var(--s3);
    border-inline-start: 1px solid var(--line);
    color: var(--text-2);
    text-decoration: none;
    outline-offset: -2px;
  }
  nav a:hover {
    color: var(--accent);
  }
  nav .nested {
    padding-inline-start: var(--s6);
  }
  @media (min-width: 1000px) {
    .layout {
      grid-template-columns: minmax(0, 1fr) 230px;
      align-items: start;
      gap: var(--s8);
    }
    nav {
      position: sticky;
      top: 0;
      order: 1;
      max-height: 100dvh;
      overflow-y: auto;
    }
  }
</style>
