<!-- The history of a check as bars, oldest first. An outage shortens a bar, so that colour is not the only sign. -->
<script lang="ts">
  import { formatTime } from '#lib/format.ts';
  import { formatUptime } from './api';

  interface Props {
    history: (number | null)[];
    from: string;
    to: string;
    tall?: boolean;
  }
  let { history, from, to, tall = false }: Props = $props();

  const step = $derived((Date.parse(to) - Date.parse(from)) / history.length);
  const outages = $derived(history.filter((share) => share !== null && share < 1).length);
  const describe = (share: number | null, index: number) =>
    `From ${formatTime(Date.parse(from) + index * step)}: ${share === null ? 'not observed' : `${formatUptime(share)} up`}`;
</script>

<div class={{ tall }} role="img" aria-label="{outages} of {history.length} periods had an outage">
  {#each history as share, index (index)}
    <span
      class={share === null ? 'unseen' : share === 1 ? 'up' : share > 0.5 ? 'partial' : 'down'}
      title={describe(share, index)}
    ></span>
  {/each}
</div>

<style>
  div {
    display: flex;
    gap: 1px;
    align-items: end;
    min-width: 144px;
    height: 20px;
  }
  .tall {
    gap: 2px;
    height: 40px;
  }
  span {
    flex: 1;
    height: 100%;
    border-radius: 1px;
    background: var(--line);
  }
  .up {
    background: var(--good-mark);
  }
  .partial {
    height: 70%;
    background: var(--warn-mark);
  }
  .down {
    height: 45%;
    background: var(--bad-mark);
  }
</style>
