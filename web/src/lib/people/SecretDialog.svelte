<!-- Shows a secret that the node hands out only once. -->
<script lang="ts">
  import { CodeBlock, Dialog } from '#lib/ui/index.ts';
  import type { Snippet } from 'svelte';

  type Props = { title: string; label: string; secret: string; onclose: () => void; children: Snippet };
  let { title, label, secret, onclose, children }: Props = $props();
</script>

<Dialog open {title} {onclose}>
  <p><strong>Copy it now: it is not shown again.</strong></p>
  <CodeBlock code={secret} {label} />
  <p>{@render children()}</p>
  {#snippet footer()}<button class="button primary" type="button" onclick={onclose}>Done</button>{/snippet}
</Dialog>
