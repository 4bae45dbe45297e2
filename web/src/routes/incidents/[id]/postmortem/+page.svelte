<!-- The draft of a postmortem, made from an incident's timeline. -->
<script lang="ts">
  import { page } from '$app/state';
  import { api } from '#lib/api/index.ts';
  import { saveFile } from '#lib/api/download.ts';
  import { resource } from '#lib/api/resource.svelte.ts';
  import type * as Api from '#lib/api/types.ts';
  import { href } from '#lib/nav.ts';
  import { CodeBlock, Loaded, Page } from '#lib/ui/index.ts';

  const id = $derived(page.params.id ?? '');
  const path = $derived(`/incidents/${encodeURIComponent(id)}`);
  const draft = resource((signal) => api.get<Api.Postmortem>(`/v1${path}/postmortem`, { signal }), {
    live: ['incidents'],
  });
</script>

<Page title="Postmortem draft">
  <Loaded resource={draft}>
    {#snippet children({ markdown })}
      <p class="prose">This Markdown has the facts and the timeline. Complete it in your wiki or repository.</p>
      <div class="row">
        <button
          type="button"
          class="button primary"
          onclick={() => saveFile(`postmortem-${id}.md`, markdown, 'text/markdown')}
        >
          Download
        </button>
        <a class="button" href={href(path)}>Back to the incident</a>
      </div>
      <CodeBlock code={markdown} label="draft" />
    {/snippet}
  </Loaded>
</Page>
