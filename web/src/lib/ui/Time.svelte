<!-- A time in the interface's zone, or relative to now. -->
<script lang="ts">
  import { formatAgo, formatTime, formatZoned, type Instant, type TimeFormat } from '#lib/format.ts';
  import { now } from './clock';

  interface Props {
    value: Instant;
    format?: TimeFormat | 'ago';
    /** Adds the offset from UTC. */
    zoned?: boolean;
  }
  let { value, format = 'datetime', zoned = false }: Props = $props();

  const text = $derived(format === 'ago' ? formatAgo(value, now()) : (zoned ? formatZoned : formatTime)(value, format));
</script>

<time class={{ zoned }} datetime={new Date(value).toJSON()} title={formatZoned(value)}>{text}</time>

<style>
  time:not(.zoned) {
    white-space: nowrap;
  }
</style>
