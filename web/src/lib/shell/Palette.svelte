<!-- The command palette: pages, the current page's commands, the catalogue and a search, filtered as the user types. -->
<script lang="ts">
  import { goto } from '$app/navigation';
  import { resource } from '#lib/api/resource.svelte.ts';
  import { rememberedHref, sharedRange } from '#lib/memory.svelte.ts';
  import { navigate } from '#lib/nav.ts';
  import { session } from '#lib/session.svelte.ts';
  import { shortcutGroups } from '#lib/shortcuts.svelte.ts';
  import { pastedTraceId } from '#lib/traces/id.ts';
  import { ErrorMessage, Text } from '#lib/ui/index.ts';
  import { tick } from 'svelte';
  import type { Listing, Source } from './catalogue';
  import Keys from './Keys.svelte';
  import { matching } from './matching';
  import { overlays } from './overlays.svelte';
  import { allowedSections } from './sections';

  interface Command {
    label: string;
    kind?: string;
    path?: string;
    keys?: string;
    run(): unknown;
  }

  const SHOWN_OF_A_KIND = 8;

  const id = $props.id();
  const commands: Command[] = [
    ...allowedSections(session).flatMap(({ label, pages }) =>
      pages.map((page) => ({
        label: page.label === label ? label : `${page.group ?? label}: ${page.label}`,
        keys: page.key && `g ${page.key}`,
        run: () => goto(rememberedHref(page.path)),
      })),
    ),
    ...(session.user ? [{ label: 'Profile', run: () => navigate('/profile') }] : []),
    { label: 'Manual', run: () => navigate('/manual') },
    ...shortcutGroups().flatMap(({ items }) => items.filter(({ keys }) => !/^(g |mod\+k)/.test(keys))),
    { label: 'Preferences: theme, time zone, density, live updates', run: () => (overlays.preferences = true) },
  ];

  let text = $state('');
  const q = $derived(text.trim());
  let hasTyped = $state(false);

  /** Each list is shown when it arrives, so that a slow one holds up no other. */
  let lists = $state.raw<(Source & Listing)[]>([]);
  const catalogue = resource(async (signal) => {
    if (!hasTyped) return;
    const { allowedSources } = await import('./catalogue');
    const sources = allowedSources();
    lists = sources.map((source) => ({ ...source, entries: [] }));
    const load = async (source: Source, index: number) => {
      const listing = await source.load(signal).catch(() => ({ entries: [], isPartial: true }));
      lists = lists.with(index, { ...source, ...listing });
    };
    await Promise.all(sources.map(load));
  });
  const found = $derived(q ? lists.map((list) => ({ ...list, entries: matching(list.entries, q, list.kind) })) : []);
  const partial = $derived(found.filter(({ isPartial }) => isPartial).map(({ name }) => name));
  const isCut = $derived(found.some(({ entries }) => entries.length > SHOWN_OF_A_KIND));

  const commandsOf = ({ kind, entries }: Source & Listing): Command[] =>
    entries.slice(0, SHOWN_OF_A_KIND).map((entry) => ({ ...entry, kind, run: () => goto(rememberedHref(entry.path)) }));

  const matches = $derived.by((): Command[] => {
    if (!q) return commands;
    const traceId = session.can('readTraces') && pastedTraceId(q);
    return [
      ...matching(commands, q),
      ...(traceId ? [{ label: 'Open this trace', run: () => navigate(`/traces/${traceId}`) }] : []),
      ...found.filter(({ isReference }) => !isReference).flatMap(commandsOf),
      { label: `Search events for “${q}”`, run: () => navigate('/search', { q, ...sharedRange() }) },
      ...found.filter(({ isReference }) => isReference).flatMap(commandsOf),
    ];
  });

  /** What the arrow keys have chosen. It stays chosen when a list arrives above it. */
  let chosen = $state.raw<Command>();
  const isChosen = ({ label, path, keys }: Command) =>
    label === chosen?.label && path === chosen.path && keys === chosen.keys;
  const active = $derived(Math.max(0, matches.findIndex(isChosen)));

  function oninput() {
    hasTyped = true;
    chosen = undefined;
  }

  async function choose(command: Command) {
    overlays.palette = false;
    await tick();
    command.run();
  }

  function onkeydown(event: KeyboardEvent) {
    const step = { ArrowDown: 1, ArrowUp: -1, Enter: 0 }[event.key];
    if (step === undefined || event.isComposing) return;
    event.preventDefault();
    if (!step) return choose(matches[active]);
    chosen = matches.at((active + step) % matches.length);
    document.getElementById(`${id}-${active}`)?.scrollIntoView({ block: 'nearest' });
  }
</script>

<input
  class="input"
  role="combobox"
  aria-label="Page, command or query"
  placeholder="Page, dashboard, rule, host, service, setting or topic"
  aria-expanded="true"
  aria-controls={id}
  aria-activedescendant="{id}-{active}"
  aria-autocomplete="list"
  autocomplete="off"
  spellcheck="false"
  bind:value={text}
  {oninput}
  {onkeydown}
/>
<div {id} role="listbox" aria-label="Commands" tabindex="-1">
  {#each matches as command, index (index)}
    <button
      id="{id}-{index}"
      class="menu-item"
      type="button"
      role="option"
      tabindex="-1"
      aria-selected={index === active}
      onclick={() => choose(command)}
    >
      <span><Text text={command.label} /></span>
      {#if command.kind}<span class="note kind">{command.kind}</span>{/if}
      {#if command.keys}<Keys keys={command.keys} />{/if}
    </button>
  {/each}
</div>
<ErrorMessage error={catalogue.error} />
<p class="note" role="status" aria-busy={catalogue.loading}>
  {#if catalogue.loading}Still looking…{:else if isCut}More matches exist. Type another word to narrow them down.{/if}
  {#if partial.length}Some {partial.join(' and ')} may be missing, because not everything could be read.{/if}
</p>

<style>
  .kind {
    flex: none;
    margin-inline-start: auto;
  }
  div {
    /* Half a row shows that the list goes on. */
    max-height: min(9.5 * var(--touch), 55dvh);
    overflow-y: auto;
    overflow-wrap: anywhere;
  }
</style>
