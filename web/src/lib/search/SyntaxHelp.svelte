<!-- Ten example queries. Choosing one puts it into the editor. -->
<script lang="ts">
  import { Popover } from '#lib/ui/index.ts';

  let { onchoose }: { onchoose: (query: string) => void } = $props();

  const EXAMPLES = [
    ['timeout err*', 'A word and a prefix, in any field and any case'],
    ['"connection refused"', 'A phrase'],
    ['level:error', 'A field contains a word'],
    ['host:=web-1', 'A field has exactly this value'],
    ['level:(error OR warn) NOT retry', 'Alternatives and exclusion'],
    ['status:>=500', 'A comparison'],
    ['trace_id:*', 'A field exists and is not empty'],
    ['path:~"^/api/v[12]/"', 'A regular expression'],
    ['error | stats count() by host', 'Count by group'],
    ['* | top 5 by (service)', 'The most frequent values'],
  ];
  let open = $state(false);

  function choose(query: string) {
    open = false;
    onchoose(query);
  }
</script>

<Popover label="Syntax help" icon="info" bind:open>
  {#snippet trigger()}Syntax{/snippet}
  <p class="note">Choose an example to put it into the query bar.</p>
  {#each EXAMPLES as [query, meaning] (query)}
    <button class="menu-item" type="button" onclick={() => choose(query)}>
      <span class="mono">{query}</span>
      <span class="note">{meaning}</span>
    </button>
  {/each}
</Popover>

<style>
  p {
    padding: var(--s1) var(--s3);
  }
  .menu-item {
    display: grid;
    gap: 0;
    align-content: center;
  }
</style>
