<!-- Sentences, each with a link to the data behind it. -->
<script lang="ts">
  import type { Claim } from '#lib/api/types.ts';
  import { formatTimesIn } from '#lib/format.ts';
  import { href } from '#lib/nav.ts';
  import { Text } from '#lib/ui/index.ts';

  let { claims, label }: { claims: Claim[]; label: string } = $props();

  const uid = $props.id();
  const TARGETS: Record<string, string> = {
    search: 'Events',
    traces: 'Trace',
    explore: 'Graph',
    incidents: 'Incident',
  };
  const target = (link: string) => TARGETS[link.split(/[/?]/)[0] ?? ''] ?? 'Details';
  /** Converts the times of a sentence, but not those in the events that it quotes. */
  const inZone = (text: string) => text.replace(/(^|”)[^“]*/g, formatTimesIn);
</script>

<ul aria-label={label}>
  {#each claims as { text, link }, index (index)}
    <li>
      <span id="{uid}-{index}"><Text text={inZone(text)} /></span>
      {#if link}<a class="link" href={href(`/${link}`)} aria-describedby="{uid}-{index}">{target(link)}</a>{/if}
    </li>
  {/each}
</ul>

<style>
  li {
    display: grid;
    grid-template-columns: minmax(0, 1fr) auto;
    gap: var(--s3);
    align-items: center;
    min-height: var(--touch);
    overflow-wrap: anywhere;
  }
  li + li {
    border-top: 1px solid var(--line);
  }
  span {
    padding-block: var(--s1);
  }
  a {
    min-width: var(--touch);
  }
</style>
