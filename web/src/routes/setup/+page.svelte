<!-- The first visit: creates the administrator or joins a cluster, and then leads to the guided path. -->
<script lang="ts">
  import SignInForm from '#lib/auth/SignInForm.svelte';
  import { href, navigate } from '#lib/nav.ts';
  import { session } from '#lib/session.svelte.ts';
  import FirstRun from '#lib/setup/FirstRun.svelte';
  import { STEPS } from '#lib/setup/progress.ts';
  import Step from '#lib/setup/Step.svelte';
  import { Notice } from '#lib/ui/index.ts';
  import { autofocus } from '#lib/ui/focus.ts';

  const POLL_MS = 1000;
  let joinedBy = $state('');
  let awaitingAccounts = $state(false);
  const node = $derived(session.node || 'This node');

  async function onsignedin() {
    await session.refresh();
    await navigate('/start');
  }

  function onjoined(member: string) {
    joinedBy = member;
    awaitingAccounts = true;
  }

  // A node restarts after joining, and only then receives the cluster's accounts.
  $effect(() => {
    if (!awaitingAccounts || !session.needsSetup) return;
    const timer = setInterval(session.refresh, POLL_MS);
    return () => clearInterval(timer);
  });
</script>

<svelte:head><title>Setup · Vigil</title></svelte:head>

<div class="setup">
  <header>
    <h1>{node} is running. Set it up in five steps.</h1>
    <p>It stores events on its own disk. Other nodes can join at any time.</p>
  </header>
  <ol>
    <Step
      number={1}
      title={session.needsSetup && !awaitingAccounts ? 'Create the administrator' : 'Sign in'}
      status="current"
    >
      {#if joinedBy}<Notice tone="good">{node} has joined the cluster of {joinedBy}.</Notice>{/if}
      {#if !session.needsSetup}
        <div class="stack sign-in" {@attach autofocus}>
          <p>Use your account from that cluster.</p>
          <SignInForm {onsignedin} />
          <p class="note"><a href={href('/login', { next: '/start' })}>Other ways to sign in</a></p>
        </div>
      {:else if awaitingAccounts}
        <p tabindex="-1" {@attach autofocus}>
          Waiting for its accounts, which takes a few seconds. If it has none yet, create the first one.
        </p>
        <button class="button" type="button" onclick={() => (awaitingAccounts = false)}>
          Create the administrator
        </button>
      {:else}
        <FirstRun canJoin={!joinedBy} {onsignedin} {onjoined} />
      {/if}
    </Step>
    {#each Object.values(STEPS) as title, index (title)}<Step number={index + 2} {title} status="later" />{/each}
  </ol>
  {#if session.open}
    <footer><a class="link" href={href('/search')}>Skip setup and look around</a></footer>
  {/if}
</div>

<style>
  .setup {
    width: min(100%, 860px);
    margin-inline: auto;
    padding: var(--s4) var(--s4) var(--s8);
  }
  header {
    display: grid;
    gap: var(--s1);
    margin-bottom: var(--s6);
    overflow-wrap: anywhere;
  }
  footer {
    padding-top: var(--s3);
    border-top: 1px solid var(--line);
  }
  .sign-in {
    max-width: 344px;
  }
</style>
