<!-- A single value in large type. -->
<script lang="ts">
  let { text }: { text: string } = $props();
</script>

<p>{text}</p>

<style>
  p {
    font-size: 2rem;
    font-weight: var(--bold);
    line-height: 1.5;
    letter-spacing: -0.02em;
    overflow-wrap: anywhere;
  }
  @media (max-width: 699px) {
    p {
      font-size: var(--size-title);
    }
  }
</style>
