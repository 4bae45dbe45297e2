<!-- Shows a plan, and signs it with a passkey or a key file. -->
<script lang="ts">
  import { action } from '#lib/api/resource.svelte.ts';
  import type { ActionPlan } from '#lib/api/types.ts';
  import { Dialog, toast } from '#lib/ui/index.ts';
  import { decide, resultText, type Action } from './api';
  import PlanFacts from './PlanFacts.svelte';
  import { passkeyIds, signWithFile, signWithPasskey } from './signing';

  let { onchange }: { onchange: () => void } = $props();

  let open = $state(false);
  // A copy, so that no update can change the plan between reading and signing.
  let shown = $state.raw<Action>();
  let file = $state.raw<File>();
  const plan = $derived(shown?.plan ? (JSON.parse(shown.plan) as ActionPlan) : undefined);
  const missing = $derived(plan?.approvers.filter((name) => !shown?.approved_by.includes(name)) ?? []);
  const passkeys = $derived(passkeyIds(missing.flatMap((name) => shown?.keys[name] ?? [])));

  export function show(pending: Action) {
    shown = pending;
    file = undefined;
    sign.reset();
    open = true;
  }

  const sign = action(async () => {
    if (!shown?.plan) return;
    const signature = await (file ? signWithFile(shown.plan, file) : signWithPasskey(shown.plan, passkeys));
    const result = await decide(shown, { decision: 'approve', signature });
    open = false;
    toast(resultText(result));
    onchange();
  });
</script>

<Dialog
  bind:open
  title="Approve this plan?"
  submitLabel={passkeys.length && !file ? 'Sign with passkey' : 'Sign with key file'}
  onsubmit={() => sign.run()}
  busy={sign.busy}
  error={sign.error}
>
  {#if plan}<PlanFacts {plan} />{/if}
  <label class="stack">
    <strong>Key file{passkeys.length ? ' (unless you use a passkey)' : ''}</strong>
    <input
      class="input"
      type="file"
      required={!passkeys.length}
      onchange={(event) => (file = event.currentTarget.files?.[0])}
    />
  </label>
  <p class="note">Only the signature is sent. The host's executor checks it against the keys in its own file.</p>
</Dialog>

<style>
  input {
    align-content: center;
  }
</style>
