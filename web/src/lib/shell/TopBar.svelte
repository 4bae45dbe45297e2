<!-- The top bar and, below it, the tabs of the current section. -->
<script lang="ts">
  import { afterNavigate } from '$app/navigation';
  import { page } from '$app/state';
  import { rememberedHref } from '#lib/memory.svelte.ts';
  import { href, routePath } from '#lib/nav.ts';
  import { session } from '#lib/session.svelte.ts';
  import { Icon, Tabs } from '#lib/ui/index.ts';
  import Brand from './Brand.svelte';
  import IncidentCount from './IncidentCount.svelte';
  import Keys from './Keys.svelte';
  import ManualLink from './ManualLink.svelte';
  import { overlays } from './overlays.svelte';
  import { allowedSections, destinationOf, type Destination } from './sections';
  import SiteStrip from './SiteStrip.svelte';
  import ThemeButton from './ThemeButton.svelte';
  import UserMenu from './UserMenu.svelte';

  const sections = $derived(allowedSections(session));
  const here = $derived(destinationOf(routePath(page.url)));
  const current = $derived(sections.find(({ pages }) => here && pages.includes(here)));
  const pages = $derived(current?.pages ?? []);
  const firstOfGroups = $derived(pages.filter(({ group }, index) => group !== pages[index - 1]?.group));
  const tabs = $derived(pages.filter(({ group }) => group === here?.group));

  function linkTo({ path, shared }: Destination): string {
    if (!shared || !here?.shared) return rememberedHref(path);
    return href(path, Object.fromEntries(shared.map((name) => [name, page.url.searchParams.get(name)])));
  }

  let menuOpen = $state(false);
  afterNavigate(() => (menuOpen = false));
</script>

<header>
  <div class="bar">
    <Brand />
    <button
      class="button ghost menu"
      type="button"
      aria-label="Menu"
      aria-expanded={menuOpen}
      aria-controls="main-menu"
      onclick={() => (menuOpen = !menuOpen)}
    >
      <Icon name="menu" />
    </button>
    <nav id="main-menu" aria-label="Main" class={{ open: menuOpen }}>
      {#each sections as section (section.label)}
        <a
          class="tab"
          href={rememberedHref(section.pages[0].path)}
          aria-current={section === current ? 'page' : undefined}
        >
          {section.label}
          {#if section.label === 'Incidents'}<IncidentCount />{/if}
        </a>
        {#if menuOpen && section.label === 'Explore'}
          {#each section.pages.slice(1).filter(({ key }) => key) as item (item.path)}
            <a class="tab" href={linkTo(item)}>{item.label}</a>
          {/each}
        {/if}
      {/each}
      {#if session.needsSetup}<a class="tab" href={href('/setup')}>Finish setup</a>{/if}
    </nav>
    <div class="tools">
      <button class="button ghost" type="button" onclick={() => (overlays.palette = true)}>
        <Icon name="search" /><span class="wide-only">Jump to <Keys keys="mod+k" /></span>
      </button>
      <ManualLink />
      <div class="optional">
        {#if session.can('operate')}<SiteStrip />{/if}
        <ThemeButton />
      </div>
      <UserMenu />
    </div>
  </div>
  {#if current && pages.length > 1}
    <div class={['section', { search: here?.path === '/search' }]}>
      {#if here?.group}
        <nav class="groups" aria-label={current.label}>
          {#each firstOfGroups as first (first.group)}
            <a class="tab" href={linkTo(first)} aria-current={first.group === here.group ? 'page' : undefined}>
              {first.group}
            </a>
          {/each}
        </nav>
      {/if}
      <Tabs
        label="{here?.group ?? current.label} pages"
        tabs={tabs.map((item) => ({ label: item.label, href: linkTo(item), current: item === here }))}
      />
    </div>
  {/if}
</header>

<style>
  .bar {
    display: flex;
    align-items: center;
    gap: 0 var(--s4);
    padding-inline: var(--gutter) var(--s1);
    box-shadow: inset 0 -1px var(--line);
  }
  nav {
    display: flex;
    flex-wrap: wrap;
  }
  .tools,
  .optional {
    display: flex;
    margin-inline-start: auto;
  }
  .menu {
    display: none;
  }
  .groups {
    margin-inline-end: var(--s3);
    padding-inline-end: var(--s3);
    border-inline-end: 1px solid var(--line);
  }
  .groups [aria-current] {
    background: var(--selected);
    box-shadow: none;
  }
  .section {
    display: flex;
    flex-wrap: wrap;
    padding-inline: calc(max(0px, 50% - 720px) + var(--gutter) - 10px);
    background: var(--surface);
    box-shadow: inset 0 -1px var(--line);
  }
  @media (max-width: 899px) {
    .bar {
      flex-wrap: wrap;
      gap: 0;
    }
    .menu {
      display: inline-flex;
    }
    /* The results need the room. The menu leads to metrics and traces. */
    .search {
      display: none;
    }
    .groups {
      width: 100%;
      margin: 0;
      border: 0;
      border-bottom: 1px solid var(--line);
    }
    .bar nav {
      display: none;
      order: 1;
      width: 100%;
      padding-bottom: var(--s2);
      grid-template-columns: 1fr 1fr;
    }
    .bar nav.open {
      display: grid;
    }
    .bar .tab {
      justify-content: start;
    }
    .bar .tab[aria-current] {
      box-shadow: inset 2px 0 var(--accent);
    }
  }
  /* The home page shows the sites too, and the preferences have the theme. */
  @media (max-width: 479px) {
    .optional {
      display: none;
    }
  }
</style>
