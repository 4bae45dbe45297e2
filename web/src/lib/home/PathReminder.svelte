<!-- Leads back to the guided path until all of its steps are done. -->
<script lang="ts">
  import { resource } from '#lib/api/resource.svelte.ts';
  import { plural } from '#lib/format.ts';
  import { href } from '#lib/nav.ts';
  import { loadProgress, STEPS, stepsLeft } from '#lib/setup/progress.ts';
  import { ErrorMessage, Notice } from '#lib/ui/index.ts';
  import { REFRESH_MS } from './overview';

  const progress = resource(loadProgress, { live: ['rules', 'documents'], everyMs: REFRESH_MS });
  const left = $derived(progress.data ? stepsLeft(progress.data) : []);
</script>

{#if left.length > 0}
  <Notice>
    <p>
      <strong>{plural(left.length, 'step is', 'steps are')} left before you can rely on being paged.</strong>
      Next: <a href={href('/start')}>{STEPS[left[0]]}</a>.
    </p>
  </Notice>
{/if}
<ErrorMessage error={progress.error} retry={progress.reload} />
