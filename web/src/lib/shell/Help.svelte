<!-- The keyboard shortcuts of the current page, and a glossary. -->
<script lang="ts">
  import { preferences } from '#lib/preferences.svelte.ts';
  import { shortcutGroups } from '#lib/shortcuts.svelte.ts';
  import { Checkbox } from '#lib/ui/index.ts';
  import Keys from './Keys.svelte';
</script>

<Checkbox
  label="Single-key shortcuts"
  hint="They never apply while you type in a field."
  bind:checked={preferences.singleKeyShortcuts}
/>
<div class="groups">
  {#each shortcutGroups().filter(({ items }) => items.length) as group (group)}
    <section>
      <h3>{group.title}</h3>
      <ul>
        {#each group.items as { label, keys } (keys)}<li>{label}<Keys {keys} /></li>{/each}
      </ul>
    </section>
  {/each}
</div>
{#await import('./Glossary.svelte') then { default: Glossary }}<Glossary />{/await}

<style>
  .groups {
    columns: 280px;
    column-gap: var(--s8);
  }
  section {
    padding-bottom: var(--s3);
    break-inside: avoid;
  }
  li {
    display: flex;
    gap: var(--s2);
    padding-block: var(--s1);
    border-bottom: 1px solid var(--line);
  }
</style>
