<!-- Ends a silence after a confirmation. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import { describeMatcher } from '#lib/rules/titles.ts';
  import { confirm, toast } from '#lib/ui/index.ts';
  import type { Silence } from './api';

  let { silence, onchange }: { silence: Silence; onchange: () => void } = $props();

  async function end() {
    const message = `Notifications resume for incidents that match ${silence.tests.map(describeMatcher).join(', ')}.`;
    if (!(await confirm({ title: 'End this silence?', message, action: 'End silence' }))) return;
    try {
      await api.delete(`/v1/silences/${silence.id}`);
      toast('Silence ended');
      onchange();
    } catch (error) {
      toast.error(error);
    }
  }
</script>

<button type="button" class="button" onclick={end}>End silence<span class="sr-only">: {silence.comment}</span></button>
