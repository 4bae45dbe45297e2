<!-- The mark of a series in a legend or tooltip. -->
<script lang="ts">
  import type { Stroke } from './strokes';

  let { stroke, filled }: { stroke: Stroke; filled: boolean } = $props();
</script>

<svg width={filled ? 10 : 24} height="10" aria-hidden="true" color={stroke.color}>
  {#if filled}<rect width="10" height="10" rx="2" />
  {:else}<path d="M1 5h22" stroke-dasharray={stroke.dashes} />{/if}
</svg>

<style>
  svg {
    flex: none;
  }
  rect {
    fill: currentColor;
    stroke: none;
  }
  path {
    stroke: currentColor;
    stroke-width: 2;
  }
</style>
