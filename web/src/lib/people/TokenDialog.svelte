<!-- Creates an API token. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import { action } from '#lib/api/resource.svelte.ts';
  import { Dialog, Field } from '#lib/ui/index.ts';
  import type { Token } from './api';
  import { toDraft, toRequest } from './grant';
  import GrantFields from './GrantFields.svelte';

  let { oncreated, onclose }: { oncreated: (token: Token) => void; onclose: () => void } = $props();

  const DAY_S = 86_400;
  const LIFETIMES = [
    ...[7, 30, 90, 365].map((days) => ({ value: String(days), label: `In ${days} days` })),
    { value: '', label: 'Never' },
  ];
  let name = $state('');
  let days = $state('90');
  let grant = $state(toDraft(null, 'writer'));

  const create = action(async () => {
    const for_s = days ? Number(days) * DAY_S : undefined;
    oncreated(await api.post<Token>('/v1/tokens', { name, for_s, ...toRequest(grant) }));
  });
</script>

<Dialog
  open
  title="Create an API token"
  submitLabel="Create token"
  onsubmit={create.run}
  busy={create.busy}
  error={create.error}
  {onclose}
>
  <Field
    label="Name"
    hint="Name the program that uses it. Letters, digits, “-”, “_” and “.”."
    maxlength={63}
    autocomplete="off"
    required
    bind:value={name}
  />
  <GrantFields bind:draft={grant} />
  <Field label="Expires" options={LIFETIMES} bind:value={days} />
</Dialog>
