<!-- Starts a fire drill, and opens its incident, whose timeline shows who is reached and how fast. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import { action } from '#lib/api/resource.svelte.ts';
  import type { DrillStatus } from '#lib/api/types.ts';
  import { navigate } from '#lib/nav.ts';
  import { Dialog, Field } from '#lib/ui/index.ts';

  let { onclose }: { onclose: () => void } = $props();

  let labels = $state('severity=high');
  let duration = $state('15m');

  const start = action(async () => {
    const params = { label: labels.split('\n').flatMap((line) => line.trim() || []), for: duration };
    const drill = await api.post<DrillStatus>('/v1/oncall/drills', undefined, { params });
    await navigate(`/incidents/${drill.incident}`);
  });
</script>

<Dialog
  open
  title="Fire drill"
  submitLabel="Page now"
  onsubmit={() => start.run()}
  {onclose}
  busy={start.busy}
  error={start.error}
>
  <p>A marked test incident goes through the real routes, policies and contacts. It pages real people.</p>
  <Field label="Labels" bind:value={labels} multiline mono rows={3} hint="One per line. They choose the route." />
  <Field label="Ends after" bind:value={duration} required hint="It escalates until then, unless it is acknowledged." />
</Dialog>
