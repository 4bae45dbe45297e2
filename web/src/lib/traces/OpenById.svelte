<!-- Opens the trace whose ID is entered. -->
<script lang="ts">
  import { navigate } from '#lib/nav.ts';
  import { parseTraceId } from './id';

  let text = $state('');
  let refused = $state<string>();

  function open(event: SubmitEvent) {
    event.preventDefault();
    const traceId = parseTraceId(text);
    if (traceId) void navigate(`/traces/${traceId}`);
    else refused = text;
  }
</script>

<form onsubmit={open}>
  <input
    class="input mono"
    aria-label="Trace ID"
    aria-invalid={refused === text}
    placeholder="Paste a trace ID"
    autocomplete="off"
    spellcheck="false"
    bind:value={text}
  />
  <button class="button" type="submit">Open</button>
  {#if refused === text}<p role="alert">A trace ID has up to 32 hexadecimal digits.</p>{/if}
</form>

<style>
  form {
    display: grid;
    grid-template-columns: minmax(0, 260px) auto;
    gap: 0 var(--s2);
    margin-inline-start: 10px;
  }
  p {
    color: var(--bad-text);
  }
</style>
