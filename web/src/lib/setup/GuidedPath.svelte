<!-- The steps that follow signing in: data arrives, a rule watches it, somebody is told, and a drill proves that. -->
<script lang="ts">
  import { resource, type Resource } from '#lib/api/resource.svelte.ts';
  import { href } from '#lib/nav.ts';
  import { session } from '#lib/session.svelte.ts';
  import { Loaded, Notice, Text } from '#lib/ui/index.ts';
  import DataStep from './DataStep.svelte';
  import DrillStep from './DrillStep.svelte';
  import { loadProgress, STEPS, stepsLeft, type Progress, type StepName } from './progress';
  import ReceiverStep from './ReceiverStep.svelte';
  import RescueToken from './RescueToken.svelte';
  import RuleStep from './RuleStep.svelte';
  import Step from './Step.svelte';

  const POLL_MS = { underWay: 2000, done: 15_000 };

  // Polled: a tail would send this page every event of a busy cluster that the node has just joined.
  const progress: Resource<Progress> = resource(loadProgress, {
    live: ['rules', 'documents', 'incidents'],
    get everyMs() {
      return left?.length === 0 ? POLL_MS.done : POLL_MS.underWay;
    },
  });
  const left = $derived(progress.data && stepsLeft(progress.data));

  function statusOf(step: StepName) {
    if (!left?.includes(step)) return 'done';
    return left[0] === step ? 'current' : 'later';
  }
</script>

<Loaded resource={progress}>
  {#snippet children({ arrivals, rules, routing, drill })}
    <ol>
      <Step number={1} title="Create the administrator" status={session.user ? 'done' : 'later'}>
        {#if session.user}
          <p>You are signed in as <strong><Text text={session.user.name} /></strong>.</p>
          {#if session.can('admin')}<RescueToken user={session.user.name} />{/if}
        {:else}
          <p>This node has no accounts yet. <a href={href('/setup')}>Create the administrator</a>.</p>
        {/if}
      </Step>
      <Step number={2} title={STEPS.data} status={statusOf('data')}>
        <DataStep {arrivals} onchange={progress.reload} />
      </Step>
      <Step number={3} title={STEPS.rule} status={statusOf('rule')}>
        <RuleStep {arrivals} {rules} onchange={progress.reload} />
      </Step>
      <Step number={4} title={STEPS.receiver} status={statusOf('receiver')}>
        <ReceiverStep {routing} onchange={progress.reload} />
      </Step>
      <Step number={5} title={STEPS.drill} status={statusOf('drill')}>
        <DrillStep {drill} hasRoute={routing.destinations.length > 0} onchange={progress.reload} />
      </Step>
    </ol>
    {#if left?.length === 0}
      <Notice tone="good">
        <p><strong>Your rules are on, and the test page got through.</strong> Here is what you can do next.</p>
        <div class="row">
          <a class="button" href={href('/checks/edit')}>Watch a website</a>
          <a class="button" href={href('/explore')}>Alert on a metric</a>
          <a class="button" href={href('/oncall')}>Plan who is on call</a>
          {#if session.can('admin')}<a class="button" href={href('/sites')}>Add a second node</a>{/if}
        </div>
      </Notice>
    {/if}
  {/snippet}
</Loaded>
