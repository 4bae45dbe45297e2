<!-- Says that a value is beyond a threshold, by shape and in words, so that colour is not the only cue. -->
<script lang="ts">
  import { capitalize } from '#lib/format.ts';
  import { Icon } from '#lib/ui/index.ts';
  import type { Level } from './thresholds';

  let { level }: { level: Level | undefined } = $props();
</script>

{#if level}
  <span class={level} role="img" title={capitalize(level)} aria-label={capitalize(level)}>
    <Icon name={level === 'critical' ? 'error' : 'warning'} />
  </span>
{/if}

<style>
  span {
    display: inline-flex;
    margin-inline: var(--s1);
    color: var(--warn-text);
    vertical-align: middle;
  }
  .critical {
    color: var(--bad-text);
  }
</style>
