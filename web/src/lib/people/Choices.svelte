<!-- A group of checkboxes that edits a list. -->
<script lang="ts">
  import { Checkbox } from '#lib/ui/index.ts';

  type Props = { legend: string; options: { value: string; label: string }[]; chosen: string[] };
  let { legend, options, chosen = $bindable() }: Props = $props();

  function set(value: string, checked: boolean | undefined) {
    chosen = [...chosen.filter((other) => other !== value), ...(checked ? [value] : [])];
  }
</script>

{#if options.length}
  <fieldset>
    <legend>{legend}</legend>
    <div>
      {#each options as { value, label } (value)}
        <Checkbox {label} bind:checked={() => chosen.includes(value), (checked) => set(value, checked)} />
      {/each}
    </div>
  </fieldset>
{/if}

<style>
  div {
    display: grid;
    grid-template-columns: repeat(auto-fill, minmax(112px, 1fr));
    column-gap: var(--s3);
  }
</style>
