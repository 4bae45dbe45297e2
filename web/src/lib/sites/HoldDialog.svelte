<!-- The form that places a legal hold. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import { action } from '#lib/api/resource.svelte.ts';
  import MatchCount from '#lib/search/MatchCount.svelte';
  import { Dialog, Field, toast } from '#lib/ui/index.ts';
  import { bounds, emptySelection } from './selection';
  import SelectionFields from './SelectionFields.svelte';

  let { onchange, onclose }: { onchange: () => void; onclose: () => void } = $props();

  let name = $state('');
  let reason = $state('');
  let selection = $state(emptySelection());

  const place = action(async () => {
    await api.post('/v1/privacy/holds', { name: name.trim(), reason, filter: selection.filter, ...bounds(selection) });
    toast(`Placed the hold ${name.trim()}`);
    onchange();
    onclose();
  });
  // The node draws a syntax error over several lines, of which the first says what is wrong.
  const filterError = $derived(place.error?.code === 'filter' ? place.error.message.split('\n')[0] : undefined);
</script>

<Dialog
  open
  title="Place a legal hold"
  submitLabel="Place hold"
  onsubmit={place.run}
  busy={place.busy}
  error={filterError ? undefined : place.error}
  {onclose}
>
  <p>
    No node deletes or erases matching events until the hold is released. Later events in the same log do not expire
    either.
  </p>
  <Field
    label="Name"
    bind:value={name}
    hint="Letters, digits, dots, hyphens and underscores, such as case-7."
    required
  />
  <SelectionFields bind:selection error={filterError} hint="A VQL filter. Leave it empty to hold every event." />
  <MatchCount filter={['', 'logs'].includes(selection.class) ? selection.filter : ''} />
  <Field
    label="Reason"
    bind:value={reason}
    hint="Name and reason are kept forever, so do not put personal data in them."
  />
</Dialog>
