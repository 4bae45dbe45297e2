<!-- Shows what this node's scrubbing rules would mask in a sample. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import { action } from '#lib/api/resource.svelte.ts';
  import type * as Api from '#lib/api/types.ts';
  import { plural } from '#lib/format.ts';
  import { CodeBlock, ErrorMessage, Field, Status, Table } from '#lib/ui/index.ts';
  import type { NodeStatus } from './status';

  let { status }: { status: NodeStatus } = $props();

  let text = $state('curl -u user1:tulip2031 https://shop.example/pay?card=4111111111111111');
  let source = $state('');
  let result = $state.raw<Api.ScrubTest>();
  const sources = $derived([
    { value: '', label: 'Default pipeline' },
    ...status.ingest.sources.map(({ name }) => ({ value: name, label: name })),
  ]);

  /** Rules for field names apply only to a sample that is read as an event. */
  function isEvent(sample: string): boolean {
    try {
      return sample.trimStart().startsWith('{') && Boolean(JSON.parse(sample));
    } catch {
      return false;
    }
  }

  const test = action(async () => {
    result = undefined;
    result = await api.post<Api.ScrubTest>('/v1/scrub/test', {
      text,
      event: isEvent(text),
      source: source || undefined,
    });
  });

  function onsubmit(event: SubmitEvent) {
    event.preventDefault();
    void test.run();
  }
</script>

<p class="prose">
  Passwords, tokens, keys and card numbers are masked before an event is stored. Try it with a log line or a JSON event;
  the sample is not stored.
</p>
<form class="stack" {onsubmit}>
  <Field label="Sample" bind:value={text} multiline mono rows={3} spellcheck={false} required />
  {#if sources.length > 1}<Field label="Rules of source" options={sources} bind:value={source} />{/if}
  <div class="row">
    <button class="button" aria-disabled={test.busy}>Test scrubbing</button>
    <span role="status">
      {#if result?.enabled === false}
        <Status tone="warn">Scrubbing is off for this source</Status>
      {:else if result?.findings.length}
        <Status tone="good">{plural(result.findings.length, 'value')} masked</Status>
      {:else if result}
        No rule matches: this would be stored unchanged.
      {/if}
    </span>
  </div>
</form>
<ErrorMessage error={test.error} />
{#if result?.findings.length && result.enabled !== false}
  <CodeBlock code={result.text} label="Scrubbed sample" />
  <Table
    label="Masked values"
    columns={['Rule', 'Field', 'Replaced with']}
    rows={result.findings.map((finding, index) => ({ ...finding, index }))}
    key={(finding) => String(finding.index)}
  >
    {#snippet row(finding)}
      <th scope="row">{finding.rule}</th>
      <td>{finding.field ?? '–'}</td>
      <td class="mono">{finding.with}</td>
    {/snippet}
  </Table>
{/if}
