<!-- The severity of an incident or rule as a word with an icon. -->
<script lang="ts">
  import { capitalize } from '#lib/format.ts';
  import { Status } from '#lib/ui/index.ts';

  let { severity }: { severity: string } = $props();

  const TONES: Record<string, 'bad' | 'warn'> = { critical: 'bad', high: 'bad', medium: 'warn' };
</script>

<span><Status tone={TONES[severity] ?? 'neutral'}>{capitalize(severity)}</Status></span>

<style>
  span {
    white-space: nowrap;
  }
</style>
