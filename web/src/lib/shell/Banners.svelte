<!-- Notices for the whole application: an unreachable node, paused updates, and a session that is about to end. -->
<script lang="ts">
  import { live } from '#lib/api/live.svelte.ts';
  import { formatZoned } from '#lib/format.ts';
  import { preferences } from '#lib/preferences.svelte.ts';
  import { session } from '#lib/session.svelte.ts';
  import { Notice, now, toast } from '#lib/ui/index.ts';

  const WARN_MS = 5 * 60_000;
  /** A session lasts an hour. Activity renews it once it is ten minutes old. */
  const RENEW_MS = 50 * 60_000;

  const expires = $derived(session.me?.expires);
  const left = $derived(expires ? Date.parse(expires) - session.clockOffset - now() : Infinity);
  const ending = $derived(left < WARN_MS);
  const renewable = $derived(expires !== session.me?.ends);

  // Another tab may have renewed the session.
  $effect(() => {
    if (ending && live.active) void session.refresh();
  });

  let lastAttempt = 0;
  function renewOnActivity() {
    if (!renewable || ending || left > RENEW_MS || Date.now() - lastAttempt < 60_000) return;
    lastAttempt = Date.now();
    // If this fails, the warning appears in time.
    session.renew().catch(() => {});
  }
</script>

<svelte:window onpointerdown={renewOnActivity} onkeydown={renewOnActivity} />

<aside class="stack" aria-label="Notices" aria-live="polite">
  {#if live.unreachableSince}
    <Notice tone="warn">
      <strong>
        {session.node || 'This node'} has been unreachable since {formatZoned(live.unreachableSince, 'time')}.
      </strong>
      What you see may be out of date. Reconnecting automatically; you can also open another node's page.
    </Notice>
  {/if}
  {#if ending && expires}
    <Notice tone="warn">
      <div class="row">
        <strong>Your session ends at {formatZoned(expires, 'minute')}.</strong>
        {#if renewable}
          <button class="button" type="button" onclick={() => session.renew().catch(toast.error)}>
            Stay signed in
          </button>
        {:else}
          It cannot be extended. Save your changes, then sign in again.
        {/if}
      </div>
    </Notice>
  {/if}
  {#if !preferences.liveUpdates}
    <Notice>
      <div class="row">
        Live updates are off.
        <button class="button" type="button" onclick={() => (preferences.liveUpdates = true)}>Turn on</button>
      </div>
    </Notice>
  {/if}
</aside>

<style>
  aside:has(:global(*)) {
    padding: var(--s2) var(--gutter);
  }
</style>
