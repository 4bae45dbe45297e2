<!-- Makes the link for a wall display. It holds a reader's token, which unlike a session does not end by itself. -->
<script lang="ts">
  import { page } from '$app/state';
  import { api } from '#lib/api/index.ts';
  import { action } from '#lib/api/resource.svelte.ts';
  import type * as Api from '#lib/api/types.ts';
  import { href, routePath } from '#lib/nav.ts';
  import { session } from '#lib/session.svelte.ts';
  import { withNamedDays } from '#lib/time-input.ts';
  import { Checkbox, CodeBlock, Dialog, Field } from '#lib/ui/index.ts';
  import type { Dashboard } from './schema';
  import { newId } from './store';

  let { dashboard, onclose }: { dashboard: Dashboard; onclose: () => void } = $props();

  let filter = $state('');
  let wantsIncidents = $state(false);
  let created = $state.raw<{ name: string; link: string }>();

  const mayCreate = $derived(session.can('admin') && !session.open);
  const marksIncidents = $derived(wantsIncidents && !filter.trim());
  const classes = $derived.by(() => {
    const used = dashboard.panels.flatMap((panel) => (panel.class === 'loki' ? 'logs' : (panel.class ?? [])));
    return [...new Set([...used, ...(marksIncidents ? ['logs', 'findings'] : [])])];
  });

  function wallHref(incidents: boolean): string {
    // A wall display that stands still would mislead.
    const refresh = page.url.searchParams.get('refresh')?.replace('off', '');
    const from = page.url.searchParams.get('from');
    const range = from ? withNamedDays({ from, to: page.url.searchParams.get('to') || 'now' }) : {};
    return href(`${routePath(page.url)}/wall${page.url.search}`, {
      ...range,
      refresh,
      incidents: incidents ? null : 'off',
    });
  }

  const create = action(async () => {
    const request = { name: `wall-${newId(dashboard.title)}`, role: 'reader', classes, filter: filter.trim() };
    const { name, secret } = await api.post<Api.TokenStatus>('/v1/tokens', request);
    // Browsers do not send the fragment, so the token appears in no proxy's log.
    created = { name, link: `${location.origin}${wallHref(marksIncidents)}#token=${secret}` };
  });
</script>

<Dialog
  open
  title="Wall display"
  submitLabel="Create link"
  onsubmit={mayCreate && !created ? create.run : undefined}
  busy={create.busy}
  error={create.error}
  {onclose}
>
  {#if created}
    <p><strong>Open this link on the display. It is not shown again.</strong></p>
    <CodeBlock code={created.link} label="link of the wall display" />
    <p>It works until you revoke <code>{created.name}</code> under <a href={href('/people/tokens')}>API tokens</a>.</p>
  {:else}
    <p>
      A wall display shows this dashboard without controls, with the present variables and time range, and refreshes by
      itself.
      <a href={wallHref(session.can('readIncidents'))}>Show it here</a>{session.open
        ? '.'
        : ' until your session ends.'}
    </p>
    {#if mayCreate}
      <p>
        A link never signs out and can change nothing. Whoever has it can read
        <strong>all {classes.join(' and ')}{filter.trim() && ' that match the filter'}</strong>, not only these panels.
      </p>
      <Field label="Filter" bind:value={filter} mono hint="Optional, such as service:=shop" />
      {#if !filter.trim()}<Checkbox label="Mark incidents" bind:checked={wantsIncidents} />{/if}
    {:else if !session.open}
      <p>An administrator can create a link here that never signs out.</p>
    {/if}
  {/if}
</Dialog>
