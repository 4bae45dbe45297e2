<!-- The receivers that all sites share, and the secrets that they can use on this node. -->
<script lang="ts">
  import { href } from '$lib/nav';
  import { watchRouting } from '$lib/paging/api';
  import Problems from '$lib/paging/Problems.svelte';
  import RoutingDocuments from '$lib/paging/RoutingDocuments.svelte';
  import { RECEIVERS } from '$lib/paging/templates';
  import SendTest from '$lib/settings/SendTest.svelte';
  import { Card, CodeBlock, Table, Page } from '$lib/ui';

  const EXAMPLE = 'alerts:\n  secrets:\n    slack: {file: /etc/vigil/slack-url, hosts: [hooks.slack.com]}';
  const routing = watchRouting();
  const secrets = $derived(Object.entries(routing.data?.secrets ?? {}));
</script>

<Page title="Receivers">
  <Problems routing={routing.data} />
  <RoutingDocuments noun="receiver" summary="Channels" templates={RECEIVERS}>
    {#snippet intro()}
      These receivers are the same on every site. <a href={href('/settings/notifications')}>Notifications</a> also lists those
      in this node's file.
    {/snippet}
    {#snippet test({ id, active_version })}
      {#if active_version}<SendTest receiver={id} />{/if}
    {/snippet}
  </RoutingDocuments>
  {#if routing.data}
    <Card title="Secrets on this node">
      {#if secrets.length}
        <Table label="Secrets" columns={['Name', 'May be sent to']} rows={secrets} key={([name]) => name}>
          {#snippet row([name, hosts])}
            <th scope="row">{name}</th>
            <td>{hosts.join(', ')}</td>
          {/snippet}
        </Table>
      {/if}
      <p class="prose">
        A receiver only names its secrets. Declare each in the file of every node that is to send with it:
      </p>
      <CodeBlock code={EXAMPLE} label="example" />
    </Card>
  {/if}
</Page>
