<!-- Leads to the guide about the current page. -->
<script lang="ts">
  import { page } from '$app/state';
  import { href, routePath } from '#lib/nav.ts';
  import { Icon } from '#lib/ui/index.ts';
  import { guidePath } from './sections';
</script>

<a class="button ghost" href={href(guidePath(routePath(page.url)))}>
  <Icon name="book" /><span class="wide-only">Manual</span>
</a>
