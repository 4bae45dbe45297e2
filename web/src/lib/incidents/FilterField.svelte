<!-- A text field or select that is bound to one URL parameter. A change returns to the first page. -->
<script lang="ts">
  import { afterNavigate } from '$app/navigation';
  import { page } from '$app/state';
  import { setParams } from '#lib/nav.ts';
  import { Field } from '#lib/ui/index.ts';

  type Props = { name: string; label: string; placeholder?: string; options?: { value: string; label: string }[] };
  let { name, label, placeholder, options }: Props = $props();

  const fromUrl = () => page.url.searchParams.get(name) ?? '';
  let value = $state(fromUrl());
  let pending = 0;

  // The URL lags behind fast typing, so it only overwrites the field while no change is under way.
  afterNavigate(() => {
    if (!pending) value = fromUrl();
  });

  async function change(next: string) {
    value = next;
    pending++;
    await setParams({ [name]: next || null, page: null }, { replace: !options });
    pending--;
  }
</script>

<Field {label} {placeholder} {options} bind:value={() => value, change} />
