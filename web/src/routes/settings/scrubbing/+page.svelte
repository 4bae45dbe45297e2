<!-- Settings: what is masked before events are stored. -->
<script lang="ts">
  import { FLEET_PAGE } from '#lib/fleet/fleet.ts';
  import { href } from '#lib/nav.ts';
  import { session } from '#lib/session.svelte.ts';
  import ConfigProblem from '#lib/settings/ConfigProblem.svelte';
  import ScrubTest from '#lib/settings/ScrubTest.svelte';
  import { configFile, watchStatus } from '#lib/settings/status.ts';
  import { SCRUBBING_EXAMPLE } from '#lib/settings/templates.ts';
  import { Card, CodeBlock, Loaded, Page } from '#lib/ui/index.ts';

  const status = watchStatus();
</script>

<Page title="Scrubbing">
  <Loaded resource={status}>
    {#snippet children(data)}
      <ConfigProblem status={data} />
      <div class="columns">
        <Card title="Test box"><ScrubTest status={data} /></Card>
        <Card title="Mask more">
          <p>
            The strict preset also masks email addresses, phone numbers and national IDs. You can add field names and
            patterns of your own.
          </p>
          <CodeBlock code={SCRUBBING_EXAMPLE} label="Example configuration" />
          <p class="note">Add this to {configFile(data)}. It applies to new events only.</p>
          {#if session.can('admin')}
            <p class="prose">
              To change scrubbing in the browser, for one node or many, use
              <a href={href(FLEET_PAGE, { template: 'Scrubbing', new: 1 })}>fleet settings</a>.
            </p>
          {/if}
        </Card>
      </div>
    {/snippet}
  </Loaded>
</Page>
