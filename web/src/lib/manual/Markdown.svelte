<!-- Draws an article from its tokens. HTML in it is shown as text. -->
<script lang="ts">
  import { href } from '#lib/nav.ts';
  import { CodeBlock, Table } from '#lib/ui/index.ts';
  import type { MarkedToken, Token, Tokens } from 'marked';
  import type { Article } from './article';
  import { plainHeading, settingAnchor, settingOf, targetOf } from './links';

  let { article }: { article: Article } = $props();

  /** Without extensions, the lexer makes no other kinds of token. */
  const known = (tokens: Token[]) => tokens as MarkedToken[];
</script>

{#snippet link(token: Tokens.Link, alone: boolean)}
  {const { kind, path } = $derived(targetOf(token.href, article.file))}
  {#if kind === 'source'}
    {@render content(token.tokens)} <span class="muted">(<code>{path}</code> in the source code)</span>
  {:else}
    <a
      class={{ alone }}
      href={kind === 'external' ? path : href(path)}
      rel={kind === 'page' ? undefined : 'external noreferrer'}
    >
      {@render content(token.tokens)}
    </a>
  {/if}
{/snippet}

{#snippet list(token: Tokens.List)}
  <svelte:element this={token.ordered ? 'ol' : 'ul'} start={token.start || undefined}>
    {#each token.items as item (item)}
      {const setting = $derived(settingOf(item.raw))}
      <li id={setting && settingAnchor(setting)}>{@render content(item.tokens)}</li>
    {/each}
  </svelte:element>
{/snippet}

{#snippet table(token: Tokens.Table)}
  {const titles = $derived(token.header.map(({ text }) => plainHeading(text)))}
  {const columns = $derived(titles.map((title) => ({ label: title || 'subject', hidden: !title })))}
  <div class="box">
    <Table label={titles.join(', ')} {columns} rows={token.rows}>
      {#snippet row(cells)}
        {#each cells as cell (cell)}<td>{@render content(cell.tokens)}</td>{/each}
      {/snippet}
    </Table>
  </div>
{/snippet}

{#snippet content(tokens: Token[])}
  {#each known(tokens) as token (token)}
    {#if token.type === 'heading'}
      <svelte:element this={`h${token.depth}`} id={article.headings.get(token)?.anchor}>
        {@render content(token.tokens)}
      </svelte:element>
    {:else if token.type === 'paragraph'}
      <p>{@render content(token.tokens)}</p>
    {:else if token.type === 'strong' || token.type === 'em' || token.type === 'del' || token.type === 'blockquote'}
      <svelte:element this={token.type}>{@render content(token.tokens)}</svelte:element>
    {:else if token.type === 'hr' || token.type === 'br'}
      <svelte:element this={token.type} />
    {:else if token.type === 'code'}
      <CodeBlock code={token.text} label="the example" scrolls />
    {:else if token.type === 'codespan'}
      <code>{token.text}</code>
    {:else if token.type === 'link'}
      {@render link(token, tokens.length === 1)}
    {:else if token.type === 'image'}
      <img src={href(targetOf(token.href, article.file).path)} alt={token.text} />
    {:else if token.type === 'list'}
      {@render list(token)}
    {:else if token.type === 'table'}
      {@render table(token)}
    {:else if token.type === 'text' && token.tokens}
      {@render content(token.tokens)}
    {:else if 'text' in token && !token.raw.startsWith('<!--')}
      {token.text}
    {/if}
  {/each}
{/snippet}

<article class="stack">{@render content(article.body)}</article>

<style>
  article {
    font-size: 0.875rem;
    line-height: 1.6;
  }
  h2 {
    margin-top: var(--s4);
    padding-bottom: var(--s1);
    border-bottom: 1px solid var(--line);
    font-size: 1.0625rem;
  }
  h3 {
    margin-top: var(--s2);
    font-size: var(--size-head);
  }
  ul,
  ol {
    max-width: 80ch;
    padding-inline-start: var(--s6);
    list-style: revert;
  }
  li + li {
    margin-top: var(--s1);
  }
  li:target {
    background: var(--selected);
  }
  blockquote {
    margin: 0;
    padding-inline-start: var(--s3);
    border-inline-start: 3px solid var(--line);
  }
  code {
    font-size: 0.9em;
  }
  /* Reserved room keeps a linked heading in its place while the images above it load. */
  img {
    width: 100%;
    aspect-ratio: auto 16 / 10;
  }
  .alone {
    display: inline-block;
    min-width: var(--row);
    min-height: var(--row);
    vertical-align: top;
  }
  .box {
    border: 1px solid var(--line);
    border-radius: var(--round);
    background: var(--surface);
    font-size: var(--size-body);
  }
  @media (min-width: 700px) {
    td {
      min-width: 14ch;
    }
  }
</style>
