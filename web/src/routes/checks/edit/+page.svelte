<!-- Adds and tries a check, or with `id` edits a stored one. -->
<script lang="ts">
  import { page } from '$app/state';
  import { action } from '#lib/api/resource.svelte.ts';
  import type { CheckTrial } from '#lib/api/types.ts';
  import { KIND, STATES, tryCheck } from '#lib/checks/api.ts';
  import { documentPath } from '#lib/documents/api.ts';
  import Remedy from '#lib/fleet/Remedy.svelte';
  import { formatDuration } from '#lib/format.ts';
  import DocumentForm from '#lib/forms/DocumentForm.svelte';
  import { href, navigate } from '#lib/nav.ts';
  import { readable } from '#lib/sites/text.ts';
  import { Card, ErrorMessage, Notice, Page, Text } from '#lib/ui/index.ts';

  const id = $derived(page.url.searchParams.get('id') ?? undefined);
  let trial = $state.raw<{ of: string; result?: CheckTrial }>();

  const attempt = action(async (text: string) => {
    trial = { of: text };
    trial = { of: text, result: await tryCheck(text) };
  });
</script>

<Page title={id ? `Edit ${id}` : 'New check'} narrow>
  <Card>
    {#key id}
      <DocumentForm kind={KIND} {id} keepsPaused onsaved={(saved) => navigate('/checks', { id: saved })}>
        {#snippet actions(text)}
          <button type="button" class="button" aria-disabled={attempt.busy} onclick={() => attempt.run(text)}>
            {attempt.busy ? 'Trying…' : 'Try it'}
          </button>
          <a class="button ghost" href={href('/checks', { id })}>Cancel</a>
          {#if id}<a class="link" href={href(documentPath(KIND, id))}>Versions</a>{/if}
        {/snippet}
        {#snippet below(text)}
          {#if trial?.of === text && trial.result}
            {const { state, site, reason, values } = $derived(trial.result)}
            {const seconds = $derived(values.probe_duration_seconds)}
            <Notice tone={STATES[state]?.tone}>
              {#if state !== 'pending'}
                <strong>
                  {STATES[state]?.label} from {site}{seconds === undefined
                    ? ''
                    : ` in ${formatDuration(seconds * 1000)}`}.
                </strong>
              {/if}
              {#if reason}<Text text={readable(reason)} />{/if}
            </Notice>
            <Remedy problem={reason} nodes={[site]} />
          {:else if trial?.of === text}
            <ErrorMessage error={attempt.error} />
          {/if}
        {/snippet}
      </DocumentForm>
    {/key}
  </Card>
</Page>
