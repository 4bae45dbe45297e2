<!-- Edits how one user is reached: methods, their order for each severity, and quiet hours. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import { action } from '#lib/api/resource.svelte.ts';
  import type * as Api from '#lib/api/types.ts';
  import { capitalize } from '#lib/format.ts';
  import { Checkbox, ErrorMessage, Field, toast } from '#lib/ui/index.ts';
  import { untrack } from 'svelte';
  import { contactsRoute } from './api';

  let { user, stored, providers }: { user: string; stored: Api.Contacts; providers: string[] } = $props();

  const SEVERITIES = ['critical', 'high', 'medium', 'low', 'informational'];
  /** Stands for an empty order, because an empty field means the default one. */
  const NONE = 'none';
  const words = (text: string) => text.split(/[\s,]+/).filter(Boolean);
  const options = (values: string[]) => [...new Set(values)].map((value) => ({ value, label: value }));

  function toForm({ methods = [], order = {}, next_after, quiet_hours: quiet, handover_notice }: Api.Contacts) {
    return {
      methods: methods.map((method) => ({ ...method })),
      order: Object.fromEntries(SEVERITIES.map((name) => [name, order[name] ? order[name].join(', ') || NONE : ''])),
      nextAfter: next_after ?? '2m',
      handoverNotice: handover_notice ?? true,
      isQuiet: Boolean(quiet),
      quiet: {
        zone: quiet?.zone ?? Intl.DateTimeFormat().resolvedOptions().timeZone,
        from: quiet?.from ?? '22:00',
        to: quiet?.to ?? '07:00',
        days: quiet?.days?.join(', ') ?? '',
        wake_for: quiet?.wake_for ?? 'critical',
        methods: quiet?.methods?.join(', ') ?? '',
      },
    };
  }

  const form = $state(untrack(() => toForm(stored)));
  const used = $derived(form.methods.map(({ via }) => via));
  const unused = $derived(providers.filter((via) => !used.includes(via)));

  /** The contacts that the form's changes are based on. */
  let base = untrack(() => stored);

  const save = action(async () => {
    if (JSON.stringify(await api.get(contactsRoute(user))) !== JSON.stringify(base)) {
      throw new Error('Somebody has changed these contacts meanwhile. Reload the page to see the change.');
    }
    const { quiet } = form;
    const ordered = Object.entries(form.order).filter(([, text]) => text.trim());
    base = await api.put<Api.Contacts>(contactsRoute(user), {
      methods: form.methods.map(({ via, address }) => ({ via, address: address.trim() })),
      order: Object.fromEntries(ordered.map(([name, text]) => [name, text.trim() === NONE ? [] : words(text)])),
      next_after: form.nextAfter,
      quiet_hours: form.isQuiet ? { ...quiet, days: words(quiet.days), methods: words(quiet.methods) } : undefined,
      handover_notice: form.handoverNotice,
    });
    toast('Contacts saved');
  });

  function onsubmit(event: SubmitEvent) {
    event.preventDefault();
    void save.run();
  }
</script>

<form class="stack" {onsubmit}>
  {#each form.methods as method, at (method)}
    <div class="fields">
      <Field label="Method {at + 1}" options={options([method.via, ...unused])} bind:value={method.via} />
      <Field label="Address for {method.via}" required bind:value={method.address} />
      <div>
        <button type="button" class="button" onclick={() => form.methods.splice(at, 1)}>
          Remove<span class="sr-only">&nbsp;{method.via}</span>
        </button>
      </div>
    </div>
  {/each}
  {#if unused.length}
    <div>
      <button type="button" class="button" onclick={() => form.methods.push({ via: unused[0], address: '' })}>
        Add a method
      </button>
    </div>
  {:else if !providers.length}
    <p class="muted">An administrator must first add a receiver for contacts, such as SMS or email.</p>
  {/if}

  <h3>Order by severity</h3>
  <p class="note">
    Methods are tried in this order until someone acknowledges. Leave a field empty for all of them, or write {NONE}.
  </p>
  <div class="fields">
    {#each SEVERITIES as name (name)}
      <Field label={capitalize(name)} placeholder={used.join(', ')} bind:value={form.order[name]} />
    {/each}
    <Field label="Next method after" required bind:value={form.nextAfter} />
  </div>

  <Checkbox label="Quiet hours" bind:checked={form.isQuiet} />
  {#if form.isQuiet}
    <div class="fields">
      <Field label="From" required bind:value={form.quiet.from} />
      <Field label="Until" required bind:value={form.quiet.to} />
      <Field label="Time zone" required bind:value={form.quiet.zone} />
      <Field label="Days" placeholder="mon-sun" bind:value={form.quiet.days} />
      <Field label="Wake for at least" options={options(SEVERITIES)} bind:value={form.quiet.wake_for} />
      <Field label="Methods for the rest" placeholder="no page" bind:value={form.quiet.methods} />
    </div>
  {/if}
  <Checkbox label="Send a notice when a shift begins or ends" bind:checked={form.handoverNotice} />
  <ErrorMessage error={save.error} />
  <div><button class="button primary" type="submit" aria-disabled={save.busy}>Save contacts</button></div>
</form>

<style>
  .fields {
    display: grid;
    grid-template-columns: repeat(auto-fill, minmax(10rem, 1fr));
    align-items: end;
    gap: var(--s2);
  }
</style>
