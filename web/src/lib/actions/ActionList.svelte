<!-- Actions with their state and remaining time, and what a person can do about each. -->
<script lang="ts">
  import { capitalize, formatDuration } from '#lib/format.ts';
  import { incidentPath } from '#lib/incidents/api.ts';
  import { href } from '#lib/nav.ts';
  import { session } from '#lib/session.svelte.ts';
  import { confirm, now, Text, Time, toast } from '#lib/ui/index.ts';
  import { decide, detailText, resultText, stateText, WAITING, type Action } from './api';
  import ApproveDialog from './ApproveDialog.svelte';
  import PlanFacts from './PlanFacts.svelte';

  interface Props {
    label: string;
    items: Action[];
    linkIncidents?: boolean;
    onchange: () => void;
  }
  let { label, items, linkIncidents = false, onchange }: Props = $props();

  let dialog: ApproveDialog;

  function timeLeft(until: string): string {
    const seconds = Math.ceil((Date.parse(until) - now() - session.clockOffset) / 1000);
    return seconds > 0 ? `${formatDuration(seconds * 1000)} left` : 'Due to end';
  }

  async function object(item: Action, decision: 'deny' | 'revert') {
    const verb = capitalize(decision);
    const message = `${item.summary} on ${item.node}`;
    if (!(await confirm({ title: `${verb} this action?`, message, action: verb }))) return;
    try {
      toast(resultText(await decide(item, { decision })));
      onchange();
    } catch (error) {
      toast.error(error);
    }
  }
</script>

{#snippet button(text: string, item: Action, onclick: () => unknown, primary = false)}
  <button type="button" class={['button', { primary }]} {onclick}>
    {text}<span class="sr-only">: {item.summary}</span>
  </button>
{/snippet}

<ul aria-label={label}>
  {#each items as item (item.id)}
    {const isPending = $derived(item.state === 'awaiting_approval')}
    <li>
      <div class="text">
        <h3><span class="mono"><Text text={item.summary} /></span> on {item.node}</h3>
        <p class="facts">
          <strong>{stateText(item)}</strong>
          {#if item.until}<span>{timeLeft(item.until)}</span>{/if}
          {#if detailText(item)}<span>{detailText(item)}</span>{/if}
          {#if item.approved_by.length}<span>Approved by {item.approved_by.join(', ')}</span>{/if}
          <span class="muted">Requested by {item.by}, <Time value={item.requested} format="ago" /></span>
        </p>
        {#if isPending && item.plan}<PlanFacts plan={JSON.parse(item.plan)} />{/if}
      </div>
      <div class="row">
        {#if linkIncidents && item.incident}
          <a class="button" href={href(incidentPath(item.incident))}>
            Incident<span class="sr-only"> of {item.summary}</span>
          </a>
        {/if}
        {#if session.can('operateAll')}
          {#if isPending}{@render button('Approve…', item, () => dialog.show(item), true)}{/if}
          {#if WAITING.includes(item.state)}{@render button('Deny', item, () => object(item, 'deny'))}{/if}
          {#if item.state === 'active'}{@render button('Revert', item, () => object(item, 'revert'))}{/if}
        {/if}
      </div>
    </li>
  {/each}
</ul>
<ApproveDialog bind:this={dialog} {onchange} />

<style>
  li {
    display: flex;
    flex-wrap: wrap;
    gap: var(--s2) var(--s4);
    align-items: start;
  }
  li + li {
    margin-top: var(--s3);
    padding-top: var(--s3);
    border-top: 1px solid var(--line);
  }
  .text {
    display: grid;
    flex: 1 1 20rem;
    gap: var(--s1);
    overflow-wrap: anywhere;
  }
  .facts {
    display: flex;
    flex-wrap: wrap;
    gap: 0 var(--s4);
  }
</style>
