<!-- How to put the status pages on the internet without the rest of the node. -->
<script lang="ts">
  import FileChangeButton from '#lib/fleet/FileChangeButton.svelte';

  const LINES = 'status_page:\n  listen: 0.0.0.0:8081';
</script>

<FileChangeButton label="Serve on its own port" lines={LINES} setting="status_page.listen">
  <p>
    This port serves status pages and nothing else, so you can open it to the internet. Only the nodes that visitors
    reach need it. It speaks plain HTTP, unless you add <code>tls_cert</code> and <code>tls_key</code>.
  </p>
</FileChangeButton>
