<!-- A button that copies text and shows that it did. -->
<script lang="ts">
  import { copyText } from './clipboard';
  import { announce, toast } from './feedback.svelte';
  import Icon from './Icon.svelte';

  let { text, label = 'Copy', iconOnly = false }: { text: string; label?: string; iconOnly?: boolean } = $props();

  let copied = $state<string>();

  function copy() {
    copyText(text).then(() => {
      copied = text;
      announce('Copied');
    }, toast.error);
  }
</script>

<button
  class={['button', { ghost: iconOnly }]}
  type="button"
  title={iconOnly ? label : undefined}
  onclick={copy}
  onblur={() => (copied = undefined)}
>
  <Icon name={copied === text ? 'check' : 'copy'} /><span class={{ 'sr-only': iconOnly }}>{label}</span>
</button>
