<!-- The state of a forwarder, a plugin, or a model on a node. -->
<script lang="ts">
  import { capitalize } from '#lib/format.ts';
  import { Status, type Tone } from '#lib/ui/index.ts';

  const TONES: Record<string, Tone> = {
    idle: 'good',
    sending: 'good',
    running: 'good',
    ready: 'good',
    unreachable: 'warn',
    outdated: 'warn',
    retrying: 'bad',
    failing: 'bad',
  };

  let { state }: { state: string } = $props();
</script>

<Status tone={TONES[state]}>{capitalize(state.replaceAll('_', ' '))}</Status>
