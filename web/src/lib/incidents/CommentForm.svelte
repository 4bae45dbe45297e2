<!-- Adds a comment to an incident's timeline. -->
<script lang="ts">
  import { page } from '$app/state';
  import { action } from '#lib/api/resource.svelte.ts';
  import { keepOnSignIn, setParams } from '#lib/nav.ts';
  import { announce, ErrorMessage, Field } from '#lib/ui/index.ts';
  import { decide } from './api';

  let { id, onchange }: { id: string; onchange: () => void } = $props();

  let note = $state(page.url.searchParams.get('comment') ?? '');
  keepOnSignIn(() => ({ comment: note }));

  const add = action(async () => {
    await decide(id, { decision: 'note', note });
    note = '';
    if (page.url.searchParams.has('comment')) await setParams({ comment: null }, { replace: true });
    announce('Comment added');
    onchange();
  });

  function submit(event: SubmitEvent) {
    event.preventDefault();
    add.run();
  }
</script>

<form onsubmit={submit}>
  <Field label="Comment" bind:value={note} multiline rows={2} required hint="Comments cannot be edited or deleted." />
  <ErrorMessage error={add.error} />
  <button class="button">Add comment</button>
</form>

<style>
  form {
    padding-top: var(--s3);
    border-top: 1px solid var(--line);
  }
</style>
