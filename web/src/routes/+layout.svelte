<!-- The frame of every page: skip link, navigation, notices, live updates and global dialogs. -->
<script lang="ts">
  import '#lib/styles/tokens.css';
  import '#lib/styles/base.css';
  import '#lib/styles/controls.css';
  import { afterNavigate, goto } from '$app/navigation';
  import { navigating, page } from '$app/state';
  import { live } from '#lib/api/live.svelte.ts';
  import { busyUntil, busyWhile, endStartup } from '#lib/busy.svelte.ts';
  import { remember } from '#lib/memory.svelte.ts';
  import { isManualPage, isPublicPage, signInHref } from '#lib/nav.ts';
  import { adoptPreferences, applyPreferences } from '#lib/preferences.svelte.ts';
  import { session } from '#lib/session.svelte.ts';
  import Banners from '#lib/shell/Banners.svelte';
  import Brand from '#lib/shell/Brand.svelte';
  import ManualLink from '#lib/shell/ManualLink.svelte';
  import Overlays from '#lib/shell/Overlays.svelte';
  import ThemeButton from '#lib/shell/ThemeButton.svelte';
  import TopBar from '#lib/shell/TopBar.svelte';
  import { ErrorMessage, Page } from '#lib/ui/index.ts';
  import Feedback from '#lib/ui/Feedback.svelte';
  import { onMount, untrack } from 'svelte';

  let { children } = $props();

  let main: HTMLElement;
  const isVisitor = $derived(!session.user && !session.open);
  const bare = $derived(isPublicPage(page.url) || (isVisitor && isManualPage(page.url)) || !session.state);

  $effect.pre(applyPreferences);
  // Before the effects of the page, whose loads wait for the connection.
  $effect.pre(() => {
    if (!bare && live.active && session.can('read')) return live.connect();
  });
  // The node ends the stream when the user's rights change.
  $effect(() => live.onReconnect(session.refresh));

  // The session can be found to have ended while a page is open.
  $effect(() => {
    if (!bare && isVisitor) untrack(() => goto(signInHref(page.url)));
  });

  // On a new page, Tab continues in its content instead of at the start of the navigation.
  afterNavigate(({ from, to }) => {
    const isNewPage = from?.url && from.url.pathname !== to?.url.pathname;
    if (isNewPage && !main.contains(document.activeElement)) main.focus({ preventScroll: true });
  });

  afterNavigate(() => remember(page.url));

  onMount(endStartup);
  busyWhile(() => navigating.to !== null);

  // The router lets the browser paint before it begins to follow a link.
  function noticeLink({ target }: MouseEvent) {
    if (!(target instanceof Element && target.closest('a'))) return;
    void busyUntil(new Promise((painted) => requestAnimationFrame(() => setTimeout(painted))));
  }

  function skip(event: MouseEvent) {
    // Following the link would put a fragment into the URL, which holds the page's state.
    event.preventDefault();
    main.focus();
  }
</script>

<svelte:window onstorage={adoptPreferences} onclick={noticeLink} />

<div class="app">
  {#if bare}
    <header>
      <Brand />
      <div class="row"><ManualLink /><ThemeButton /></div>
    </header>
  {:else}
    <a class="skip button" href="#main" onclick={skip}>Skip to content</a>
    <TopBar />
    <Banners />
    <Overlays />
  {/if}
  <main id="main" tabindex="-1" bind:this={main}>
    {#if session.state}
      {@render children()}
    {:else}
      <Page title="Vigil is unavailable" narrow>
        <ErrorMessage error={session.error} retry={() => location.reload()} />
      </Page>
    {/if}
  </main>
</div>
<Feedback />

<style>
  .app,
  main {
    display: flex;
    flex-direction: column;
  }
  .app {
    min-height: 100dvh;
  }
  main {
    flex: 1;
  }
  header {
    display: flex;
    justify-content: space-between;
    padding-inline: var(--gutter) var(--s1);
  }
  .skip {
    position: fixed;
    top: -100px;
    left: var(--s1);
    z-index: 10;
  }
  .skip:focus {
    top: 0;
  }
</style>
