<!-- Who keeps whose events, for each class that is not kept everywhere. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import type * as Api from '#lib/api/types.ts';
  import { resource } from '#lib/api/resource.svelte.ts';
  import { formatDuration } from '#lib/format.ts';
  import { Card, Loaded, Status, Table, Time, type Tone } from '#lib/ui/index.ts';

  const STATES: Record<Api.CopyState, { tone: Tone; remark: string }> = {
    complete: { tone: 'good', remark: '' },
    copying: { tone: 'info', remark: ', copying' },
    offline: { tone: 'warn', remark: ', offline' },
    silent: { tone: 'bad', remark: ', silent' },
    lost: { tone: 'bad', remark: ', no copy is left' },
  };

  const placement = resource((signal) => api.get<Api.PlacementStatus>('/v1/placement', { signal }), {
    live: ['peers'],
    everyMs: 5000,
  });

  const classes = $derived(placement.data?.classes ?? []);
  const everywhere = $derived(classes.filter(({ copies }) => copies === null).map((it) => it.class));
  const placed = $derived(classes.filter(({ copies }) => copies !== null));

  const lacking = (author: Api.AuthorPlacement) =>
    author.holders.filter(({ state, lacks_since }) => lacks_since && state !== 'silent');
  const siteOf = ({ members }: Api.ClassPlacement, name: string) => members.find((it) => it.name === name)?.site;
</script>

<Card title="Placement" flush>
  <Loaded resource={placement}>
    {#each placed as rule (rule.class)}
      <p>
        <strong>{rule.class}</strong>: {rule.copies} copies across {rule.across}s. Another member stands in after
        {formatDuration((rule.restore_after_s ?? 0) * 1000)} of silence.
      </p>
      <Table
        label="Holders of {rule.class}"
        columns={['Events of', 'Held by']}
        rows={rule.authors}
        key={(author) => `${rule.authors.indexOf(author)}`}
        hasDetail={(author) =>
          author.shortfall !== null || lacking(author).length > 0 || Boolean(author.loss_accepted_at)}
      >
        {#snippet row(author)}
          <th scope="row">
            {author.name}
            {#if author.removed}<span class="badge">removed</span>{/if}
          </th>
          <td>
            <ul>
              {#each author.holders as { name, state }, at (at)}
                <li>
                  <Status tone={STATES[state].tone}>{name}{STATES[state].remark}</Status>
                  {#if siteOf(rule, name)}<span class="badge">{siteOf(rule, name)}</span>{/if}
                </li>
              {/each}
            </ul>
          </td>
        {/snippet}
        {#snippet detail(author)}
          {#if author.shortfall}Too few copies: {author.shortfall}.{/if}
          {#if author.loss_accepted_at}
            <Status tone="warn">Some events are lost, as accepted on <Time value={author.loss_accepted_at} />.</Status>
          {/if}
          {#each lacking(author) as { name, lacks_since }, at (at)}
            <span>{name} is missing events from <Time value={lacks_since ?? ''} /> on. </span>
          {/each}
        {/snippet}
      </Table>
      {#each rule.members.filter(({ excluded }) => excluded) as { name, excluded }, at (at)}
        <p class="note">{name} is assigned no {rule.class} of others: {excluded}.</p>
      {/each}
    {/each}
    {#if everywhere.length > 0}
      <p class="note">
        Kept on every member: {everywhere.join(', ')}. To keep fewer copies, run
        <code>vigil placement set {everywhere[0]} --copies 2</code>.
      </p>
    {/if}
  </Loaded>
</Card>

<style>
  p {
    padding: var(--s2) var(--s4) var(--s3);
  }
  ul {
    display: grid;
    grid-template-columns: repeat(auto-fill, minmax(180px, 1fr));
    gap: var(--s2) var(--s4);
    margin: 0;
    padding: 0;
    list-style: none;
  }
  li {
    display: flex;
    align-items: center;
    gap: var(--s2);
  }
</style>
