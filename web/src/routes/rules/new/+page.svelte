<!-- Creates a rule from a query (`?q=`) with a small form. The generated YAML can be edited by hand. -->
<script lang="ts">
  import { page } from '$app/state';
  import { api, toApiError } from '$lib/api';
  import type * as Api from '$lib/api/types';
  import { action, resource } from '$lib/api/resource.svelte';
  import { href, keepOnSignIn, navigate } from '$lib/nav';
  import { getRule, lintRules, rulePath, storeRules, type Report } from '$lib/rules/api';
  import Backtest from '$lib/rules/Backtest.svelte';
  import { eventsNeeded, onlyGrows, toYaml, type Draft } from '$lib/rules/draft';
  import { draftOf } from '$lib/rules/from-search';
  import RulePreview from '$lib/rules/RulePreview.svelte';
  import RuleForm from '$lib/rules/RuleForm.svelte';
  import { guardUnsaved } from '$lib/documents/unsaved';
  import YamlEditor from '$lib/documents/YamlEditor.svelte';
  import { session } from '$lib/session.svelte';
  import { Card, confirm, ErrorMessage, Notice, Page, toast } from '$lib/ui';

  const params = page.url.searchParams;
  const { draft: proposed, dropped } = draftOf(params.get('q') ?? '');
  const given = [...params].filter(([name]) => Object.hasOwn(proposed, name));
  let draft = $state<Draft>({ ...proposed, ...Object.fromEntries(given) });
  /** Set once the YAML is edited by hand; the form no longer applies then. */
  let edited = $state(params.get('yaml') ?? undefined);
  let created = false;
  const text = $derived(edited ?? toYaml(draft));
  guardUnsaved(() => (created ? undefined : edited));
  keepOnSignIn(() => ({ ...draft, query: null, q: draft.query }));

  const receivers = resource((signal) => api.get<Api.Receivers>('/v1/receivers', { signal }));

  function idsOf({ stored, refused }: Report): string[] {
    if (refused.length) throw new Error(`The rule has an error in line ${refused[0].line}: ${refused[0].message}`);
    if (!stored.length) throw new Error('The YAML contains no rule');
    return stored.map(({ id }) => id);
  }

  const create = action(async () => {
    const rules = [{ name: 'rule', text }];
    // The YAML may hold several documents, each a rule.
    for (const id of idsOf(await lintRules(rules))) {
      const existing = await getRule(id).catch((error: unknown) => {
        if (toApiError(error).status !== 404) throw error;
      });
      // Storing would silently replace the other rule.
      if (existing && existing.state !== 'deleted') {
        throw new Error(`A rule with the ID \`${id}\` exists. Choose another ${edited ? 'ID' : 'title'}.`);
      }
    }
    const report = await storeRules(rules, true);
    const [id] = idsOf(report);
    created = true;
    await navigate(rulePath(id));
    toast(['Rule created and enabled', ...report.warnings.slice(0, 1).map(({ message }) => message)].join('. '));
  });

  function submit(event: SubmitEvent) {
    event.preventDefault();
    create.run();
  }

  async function backToForm() {
    const message = 'The YAML is generated from the form again.';
    if (await confirm({ title: 'Discard your YAML changes?', message, action: 'Discard' })) edited = undefined;
  }
</script>

<Page title="New rule">
  {#if !session.can('operate')}
    <Notice tone="warn">
      You can backtest a rule, but creating one requires the operator role. Ask an administrator.
    </Notice>
  {/if}
  {#if (params.get('class') ?? 'logs') !== 'logs'}
    <Notice tone="warn">Rules match log events only. They do not see audit events or findings.</Notice>
  {/if}
  {#if dropped.length > 0}
    <Notice>
      A rule tests one figure of the events that match a filter, so this part of the query was left out: <code>
        {dropped.join(' ')}
      </code>
    </Notice>
  {/if}
  <form class="columns" onsubmit={submit}>
    <div class="stack">
      <Card title="Condition">
        <fieldset class="stack" disabled={edited !== undefined} inert={edited !== undefined}>
          <RuleForm bind:draft />
        </fieldset>
      </Card>
      <Card title="YAML">
        <YamlEditor kind="rules" noun="rule" bind:value={() => text, (next) => (edited = next)} />
        {#if edited !== undefined}
          <div class="row">
            <span class="muted">You edited the YAML, so the form no longer applies.</span>
            <button type="button" class="button" onclick={backToForm}>Use the form again</button>
          </div>
        {/if}
        <ErrorMessage error={create.error} />
        {#if session.can('operate')}
          <button class="button primary" aria-disabled={create.busy}>Create and enable rule</button>
        {/if}
      </Card>
    </div>
    <div class="stack">
      {#if edited === undefined}<RulePreview {draft} />{/if}
      <Card title="What happens next">
        <p>
          The rule applies to events that arrive <strong>after you create it</strong>. Events that are already stored do
          not open incidents.
        </p>
        <p>
          {onlyGrows(draft)
            ? 'Within seconds of reaching the threshold'
            : 'Half a minute after a window that meets the condition'}, an incident appears under Incidents on every
          site.
          {#if eventsNeeded(text)}You can trigger one with a test event on the next page.{/if}
        </p>
        {#if receivers.data?.receivers.length === 0}
          <p>
            Nobody is notified until you
            <a href={href('/settings/notifications')}>set up a notification channel</a>.
          </p>
        {/if}
      </Card>
      <Backtest {text} />
    </div>
  </form>
</Page>
