<!-- The latest audit events: who did what. -->
<script lang="ts">
  import { resource } from '#lib/api/resource.svelte.ts';
  import { href } from '#lib/nav.ts';
  import { runQuery } from '#lib/search/query.ts';
  import { text } from '#lib/search/row.ts';
  import { zoneName } from '#lib/time-zone.ts';
  import { Card, Empty, Loaded, Table, Time } from '#lib/ui/index.ts';

  const QUERY = { q: 'event.outcome:*', class: 'audit', from: '-30d', to: 'now' };

  const trail = resource((signal) => runQuery({ ...QUERY, limit: 10 }, signal), { everyMs: 10_000 });
</script>

<Card title="Recent activity" flush>
  {#snippet actions()}<a class="link" href={href('/search', QUERY)}>Search the audit log</a>{/snippet}
  <Loaded resource={trail}>
    {#snippet children({ rows })}
      {#if rows.length === 0}
        <Empty title="No activity in the last 30 days">Administrative actions and refused requests appear here.</Empty>
      {:else}
        <Table
          label="Recent activity"
          columns={['Action', `Time (${zoneName()})`, 'User', 'Address', 'Outcome']}
          {rows}
          key={(event) => text(event._id)}
        >
          {#snippet row(event)}
            <th scope="row">{text(event['event.action'])}</th>
            <td><Time value={text(event._time)} /></td>
            <td>{text(event['user.name'])}</td>
            <td class="mono">{text(event['source.ip'])}</td>
            <td>{text(event['event.outcome'])} <span class="muted">{text(event['error.code'])}</span></td>
          {/snippet}
        </Table>
      {/if}
    {/snippet}
  </Loaded>
</Card>
