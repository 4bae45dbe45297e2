<!-- Downloads the proof of one event, which can be checked without a node. -->
<script lang="ts">
  import { download } from '#lib/api/index.ts';
  import { action } from '#lib/api/resource.svelte.ts';
  import { Card, ErrorMessage, Field } from '#lib/ui/index.ts';

  let id = $state('');

  const prove = action(() => download(`/v1/audit/proof/${encodeURIComponent(id.trim())}`, 'event.proof'));

  function submit(event: SubmitEvent) {
    event.preventDefault();
    prove.run();
  }
</script>

<Card title="Proof of an event">
  <form class="stack" onsubmit={submit}>
    <p>
      A proof shows who signed an event and which nodes witnessed it. Anyone can check it offline with
      <code>vigil-verify event.proof</code>.
    </p>
    <Field
      label="Event ID"
      bind:value={id}
      hint="The _id field of the event in Search."
      mono
      required
      pattern=".*\S.*"
    />
    <div><button class="button" type="submit">Download proof</button></div>
    <ErrorMessage error={prove.error} />
  </form>
</Card>
