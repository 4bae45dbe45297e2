<!-- Integrity: checkpoints, signed logs, verification, proofs and the audit trail. -->
<script lang="ts">
  import { session } from '#lib/session.svelte.ts';
  import AuditTrail from '#lib/sites/AuditTrail.svelte';
  import Chains from '#lib/sites/Chains.svelte';
  import Checkpoints from '#lib/sites/Checkpoints.svelte';
  import Proof from '#lib/sites/Proof.svelte';
  import Verification from '#lib/sites/Verification.svelte';
  import { Page } from '#lib/ui/index.ts';
</script>

<Page title="Integrity">
  <div class="columns">
    <div class="stack">
      <Checkpoints />
      {#if session.can('operate')}<Chains />{/if}
      {#if session.can('readAudit')}<AuditTrail />{/if}
    </div>
    <div class="stack">
      {#if session.can('operate')}<Verification />
      {:else}<p class="note">Operators and administrators can verify the stored events.</p>{/if}
      <Proof />
    </div>
  </div>
</Page>
