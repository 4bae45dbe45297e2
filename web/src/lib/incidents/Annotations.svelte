<!-- The annotations of an alert that the incident's description does not show already, and its sender. -->
<script lang="ts">
  import { Card } from '#lib/ui/index.ts';
  import { isWebAddress, type Alert } from './alert';
  import type { Incident } from './api';

  let { incident, alert }: { incident: Incident; alert: Alert } = $props();

  const entries = $derived(
    [...Object.entries(alert.annotations), ['source', alert.generator_url]].filter(
      ([, text]) => isWebAddress(text) || !incident.description.includes(text),
    ),
  );
</script>

{#if entries.length > 0}
  <Card title="Annotations">
    <dl class="kv">
      {#each entries as [name, text], index (index)}
        <div>
          <dt>{name}</dt>
          <dd>
            {#if isWebAddress(text)}<a class="link" href={text} rel="external noreferrer">{text}</a>{:else}{text}{/if}
          </dd>
        </div>
      {/each}
    </dl>
  </Card>
{/if}
