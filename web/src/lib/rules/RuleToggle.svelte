<!-- Activates a rule's latest version, or deactivates the rule after a confirmation. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import { action } from '#lib/api/resource.svelte.ts';
  import { confirm, toast } from '#lib/ui/index.ts';
  import { rulePath, type Rule } from './api';

  type Props = { rule: Rule; enable?: boolean; label?: string; onchange: () => Promise<void> };
  let { rule, enable = !rule.active_version, label, onchange }: Props = $props();

  const toggle = action(async (on: boolean) => {
    const message = `"${rule.title}" stops matching events on every node, and its incidents are resolved.`;
    if (!on && !(await confirm({ title: 'Deactivate this rule?', message, action: 'Deactivate' }))) return;
    try {
      await api.post(`/v1${rulePath(rule.id)}/${on ? 'enable' : 'disable'}`, on ? { version: rule.version } : {});
      toast(on ? 'Rule activated. It applies to events that arrive from now on.' : 'Rule deactivated');
      await onchange();
    } catch (error) {
      toast.error(error);
    }
  });
</script>

<!-- Without a single latest version there is nothing to activate. -->
{#if !enable || (rule.version && rule.state !== 'deleted')}
  <button type="button" class="button" aria-disabled={toggle.busy} onclick={() => toggle.run(enable)}>
    {label ?? (enable ? 'Activate' : 'Deactivate')}<span class="sr-only">: {rule.title}</span>
  </button>
{/if}
