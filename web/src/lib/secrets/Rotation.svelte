<!-- The secrets that a removed or restricted member could read. -->
<script lang="ts">
  import { href } from '#lib/nav.ts';
  import { Notice } from '#lib/ui/index.ts';

  let { names }: { names: string[] } = $props();
</script>

<Notice tone="warn">
  This node could read these secrets: <strong>{names.join(', ')}</strong>. Revoke each at its provider, and
  <a href={href('/oncall/receivers')}>enter a new one</a>. They are marked until then.
</Notice>
