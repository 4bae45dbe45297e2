<!-- Creates a rule from the query of a search or a chart (`?q=` and `?language=`), in a form or as YAML. -->
<script lang="ts">
  import { page } from '$app/state';
  import { toApiError } from '#lib/api/index.ts';
  import { action } from '#lib/api/resource.svelte.ts';
  import { guardUnsaved } from '#lib/documents/unsaved.ts';
  import { keepOnSignIn, navigate } from '#lib/nav.ts';
  import { getRule, lintRules, rulePath, storeRules, type Report } from '#lib/rules/api.ts';
  import { eventsNeeded, onlyGrows } from '#lib/rules/draft.ts';
  import { openForm, textOf, type Form } from '#lib/rules/form.ts';
  import { propose } from '#lib/rules/proposal.ts';
  import RuleDefinition from '#lib/rules/RuleDefinition.svelte';
  import { session } from '#lib/session.svelte.ts';
  import { ErrorMessage, Field, Notice, Page, Tabs, Text, toast } from '#lib/ui/index.ts';

  const SUBJECTS = [
    { id: 'vql', label: 'On logs' },
    { id: 'promql', label: 'On metrics' },
  ];

  const params = page.url.searchParams;
  const queries = [...new Set(params.getAll('q'))];
  const restored = params.get('yaml');
  const first = propose(queries[0] ?? '', params);

  let query = $state(queries[0] ?? '');
  let remarks = $state.raw(first.remarks);
  let form = $state<Form>(restored ? openForm(restored) : first.form);
  let created = false;

  const text = $derived(textOf(form));
  const language = $derived(form.kind === 'metrics' ? 'promql' : 'vql');
  /** Whether the YAML was edited by hand. Its ID then no longer follows the title. */
  const edited = $derived(form.source !== undefined);
  guardUnsaved(() => (edited && !created ? text : undefined));
  keepOnSignIn(() => {
    if (form.kind === 'none') return {};
    return { ...form.draft, chart: null, query: null, q: form.draft.query, language };
  });

  function chooseQuery(chosen = '') {
    query = chosen;
    ({ form, remarks } = propose(chosen, params));
  }

  function chooseSubject(chosen: string) {
    if (chosen !== language) ({ form, remarks } = propose('', new URLSearchParams({ language: chosen })));
  }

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
    toast(['Rule created and activated', ...report.warnings.slice(0, 1).map(({ message }) => message)].join('. '));
  });
</script>

<Page title="New rule">
  {#if !session.can('operate')}
    <Notice tone="warn">
      You can backtest a rule, but creating one requires the operator role. Ask an administrator.
    </Notice>
  {/if}
  {#if !edited && queries.length === 0}
    <Tabs label="Kind of rule" tabs={SUBJECTS} value={language} onchange={chooseSubject} />
  {:else if !edited && queries.length > 1}
    <Field
      label="What to watch"
      hint="The chart has {queries.length} queries, and an alert watches one."
      options={queries.map((value) => ({ value, label: value }))}
      bind:value={() => query, chooseQuery}
    />
  {/if}
  {#each remarks as remark (remark.text)}
    <Notice tone={remark.tone}>
      {remark.text}
      {#if remark.code}<code><Text text={remark.code} /></code>{/if}
    </Notice>
  {/each}
  <RuleDefinition bind:form onsubmit={() => create.run()}>
    <ErrorMessage error={create.error} />
    {#if session.can('operate')}
      <button class="button primary" aria-disabled={create.busy}>Create and activate rule</button>
    {/if}
    {#if form.kind === 'events'}
      <p class="note">
        The rule applies to events that arrive after you create it. An incident opens
        {onlyGrows(form.draft)
          ? 'within seconds of reaching the threshold'
          : 'half a minute after a window that meets the condition'}.
        {#if eventsNeeded(text)}You can trigger one with a test event on the next page.{/if}
      </p>
    {/if}
  </RuleDefinition>
</Page>
