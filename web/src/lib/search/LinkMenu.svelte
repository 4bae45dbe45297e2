<!-- Copies a link to this search, with the times that it covered or with its relative range. -->
<script lang="ts">
  import { shortcuts } from '#lib/shortcuts.svelte.ts';
  import { Icon, Popover } from '#lib/ui/index.ts';
  import { copyLink, pinRange, type SearchUrl } from './url';

  let { url, answeredAt }: { url: SearchUrl; answeredAt?: number } = $props();

  let open = $state(false);

  function copy(absolute: boolean) {
    open = false;
    copyLink(absolute ? { ...pinRange({ from: url.from, to: url.to }, answeredAt ?? Date.now()), live: null } : {});
  }

  shortcuts('Share', [{ keys: 'y', label: 'Copy link with absolute times', run: () => copy(true) }]);
</script>

<Popover label="Copy link" bare bind:open>
  {#snippet trigger()}<Icon name="link" /><span data-label>Copy link</span>{/snippet}
  <button class="menu-item" type="button" onclick={() => copy(true)}>Copy link with absolute times</button>
  <button class="menu-item" type="button" onclick={() => copy(false)}>Copy link with the current range</button>
</Popover>
