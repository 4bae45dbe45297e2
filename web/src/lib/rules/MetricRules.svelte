<!-- The alerting and recording rules of a Prometheus rule file, with the result of their last evaluation. -->
<script lang="ts">
  import { resource } from '#lib/api/resource.svelte.ts';
  import { formatDuration, formatNumber, sentence } from '#lib/format.ts';
  import { fetchRuleGroups, hasHappened, type MetricRule } from '#lib/metrics/api.ts';
  import { href } from '#lib/nav.ts';
  import { Card, Loaded, Status, Table, Text, Time, type Tone } from '#lib/ui/index.ts';

  let { file }: { file: string } = $props();

  const COLUMNS = ['Rule', 'Kind', 'State', 'Evaluated'];

  const groups = resource((signal) => fetchRuleGroups(file, signal), { live: ['rules', 'incidents'], everyMs: 5000 });

  function stateOf({ health, lastError, learning, type, state, alerts = [] }: MetricRule): {
    tone: Tone;
    label: string;
  } {
    if (health === 'err') return { tone: 'bad', label: 'Error' };
    const count = formatNumber(alerts.filter((alert) => alert.state === state).length);
    if (state === 'firing') return { tone: 'bad', label: `${count} firing` };
    if (state === 'pending') return { tone: 'warn', label: `${count} pending` };
    if (learning) return { tone: 'neutral', label: `Learning: ${learning}` };
    if (health === 'ok') return { tone: 'good', label: type === 'alerting' ? 'Not firing' : 'OK' };
    return lastError ? { tone: 'warn', label: 'Unknown' } : { tone: 'neutral', label: 'Not evaluated yet' };
  }
</script>

<Loaded resource={groups}>
  {#snippet children(all)}
    {#each all as { name, interval, rules }, index (index)}
      <Card title="Group {name}" flush>
        {#snippet actions()}<span class="note">Every {formatDuration(interval * 1000)}</span>{/snippet}
        <Table label="Rules of the group {name}" columns={COLUMNS} rows={rules}>
          {#snippet row(rule)}
            {const { tone, label } = $derived(stateOf(rule))}
            <th scope="row">
              <a class="link" href={href('/explore', { q: rule.query })}><Text text={rule.name} /></a>
            </th>
            <td>
              {rule.type === 'alerting' ? 'Alert' : 'Recording'}
              {#if rule.duration}<span class="muted">after {formatDuration(rule.duration * 1000)}</span>{/if}
            </td>
            <td><Status {tone}>{label}</Status></td>
            <td class="muted">
              {#if hasHappened(rule.lastEvaluation)}<Time value={rule.lastEvaluation} format="ago" />{:else}–{/if}
            </td>
          {/snippet}
          {#snippet detail({ query, lastError })}
            <code><Text text={query} /></code>
            {#if lastError}<p>{sentence(lastError)}</p>{/if}
          {/snippet}
        </Table>
      </Card>
    {/each}
  {/snippet}
</Loaded>

<style>
  th,
  code {
    overflow-wrap: anywhere;
  }
</style>
