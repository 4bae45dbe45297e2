<!-- Each member's role, release and health, the fleet settings that it runs, and how it differs from them. -->
<script lang="ts">
  import { shortVersion } from '#lib/documents/api.ts';
  import { plural } from '#lib/format.ts';
  import { href } from '#lib/nav.ts';
  import { isUnreachable, type Peer } from '#lib/sites/peers.ts';
  import { readable } from '#lib/sites/text.ts';
  import { Card, Loaded, Status, Table, Text } from '#lib/ui/index.ts';
  import { answers, FLEET_PAGE, healthAppearance, watchFleet } from './fleet';

  let { peers }: { peers: Peer[] } = $props();

  // This table must not contradict that of the members until the next poll.
  const reachability = $derived(peers.map((peer) => `${peer.name} ${peer.role} ${isUnreachable(peer)}`).join());
  const fleet = watchFleet(() => reachability);
</script>

<Card title="Fleet" flush>
  {#snippet actions()}<a class="button" href={href(FLEET_PAGE)}>Fleet settings</a>{/snippet}
  <Loaded resource={fleet}>
    {#snippet children({ nodes })}
      <Table
        label="Fleet"
        columns={['Node', 'Role', 'Version', 'Health', 'Active configuration', 'Drift']}
        rows={nodes}
        key={(node) => node.node}
        hasDetail={(node) => node.problems.length + node.drift.length > 0}
      >
        {#snippet row(node)}
          {const health = $derived(healthAppearance(node.health))}
          <th scope="row">
            <span class="row">
              <Text text={node.name} />
              {#each Object.entries(node.labels) as [name, value] (name)}<span class="badge">
                  <Text text="{name}={value}" />
                </span>{/each}
            </span>
          </th>
          <td>{node.roles.includes('restricted') ? 'Restricted' : 'Full'}</td>
          <td>{node.version ?? 'unknown'}</td>
          <td><Status tone={health.tone}>{health.label}</Status></td>
          <td>
            <div>
              {#each node.settings as { id, version } (id)}
                <p>
                  <a class="link" href={href(FLEET_PAGE, { id })}>{id}</a>
                  {#if version}<code>{shortVersion(version)}</code>{:else}is not applied{/if}
                </p>
              {:else}
                {node.opted_out ? 'Own file (opted out)' : 'Own file'}
              {/each}
            </div>
          </td>
          <td>
            {#if node.drift.length}<Status tone="warn">
                {plural(node.drift.length, 'difference')}
              </Status>
            {:else if !answers(node.health)}None known
            {:else}None{/if}
          </td>
        {/snippet}
        {#snippet detail(node)}
          {#each node.drift as difference, index (index)}<p><Text text={readable(difference)} /></p>{/each}
          {#each node.problems as problem, index (index)}
            <p><Text text={readable(problem.detail)} /> {problem.fix && readable(problem.fix)}</p>
          {/each}
        {/snippet}
      </Table>
    {/snippet}
  </Loaded>
</Card>
