<!-- The hosts that logs, spans and metrics name. -->
<script lang="ts">
  import EntityList from '#lib/entities/EntityList.svelte';
</script>

<EntityList kind="host" />
