<!-- The models that score events. -->
<script lang="ts">
  import type { ModelList } from '#lib/api/types.ts';
  import { Card, Empty, Loaded } from '#lib/ui/index.ts';
  import { watch } from './integrations';
  import Model from './Model.svelte';

  const list = watch<ModelList>('/v1/models');
</script>

<Loaded resource={list}>
  {#snippet children({ models })}
    {#each models as model (model.name)}
      <Model {model} onchange={list.reload} />
    {:else}
      <Card title="Models" flush>
        <Empty title="No models">
          A model adds a score to each event, for rules and queries. Add an ONNX file with <code>
            vigil models add
          </code>.
        </Empty>
      </Card>
    {/each}
  {/snippet}
</Loaded>
