<!-- Chooses a member's role, and what a restricted member is granted. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import { resource } from '#lib/api/resource.svelte.ts';
  import type * as Api from '#lib/api/types.ts';
  import { capitalize } from '#lib/format.ts';
  import { Checkbox, Field, Loaded, Notice } from '#lib/ui/index.ts';
  import { autofocus } from '#lib/ui/focus.ts';
  import { ROLES, type RoleForm } from './roles';

  let { form = $bindable(), otherSites }: { form: RoleForm; otherSites: string[] } = $props();

  type Grant = 'classes' | 'sites' | 'users';
  const CLASSES = ['logs', 'metrics', 'traces', 'findings', 'audit'];
  const users = resource(async (signal) => (await api.get<Api.Users>('/v1/users', { signal })).users);

  function setGranted(grant: Grant, value: string, isGranted?: boolean) {
    form[grant] = isGranted ? [...form[grant], value] : form[grant].filter((other) => other !== value);
  }
</script>

{#snippet choice(grant: Grant, value: string, label: string)}
  <Checkbox {label} bind:checked={() => form[grant].includes(value), (checked) => setGranted(grant, value, checked)} />
{/snippet}

<div {@attach autofocus}><Field label="Role" options={ROLES} bind:value={form.role} /></div>
{#if form.role === 'restricted'}
  <p>
    It cannot change members, accounts or documents, and never counts as a copy. What it has already received is not
    taken back.
  </p>
  <fieldset>
    <legend>What it may read of other nodes</legend>
    <div class="row">
      {#each CLASSES as name (name)}{@render choice('classes', name, capitalize(name))}{/each}
    </div>
    {#if form.classes.length}
      <Checkbox label="Of all nodes" bind:checked={form.allSites} />
      {#if !form.allSites}
        <div class="row">
          {#each new Set([...otherSites, ...form.sites]) as name (name)}{@render choice('sites', name, name)}{/each}
        </div>
      {/if}
    {/if}
  </fieldset>
  <fieldset>
    <legend>Who may sign in there</legend>
    <p class="note">Whoever controls the node can learn their passwords, so leave out administrators.</p>
    <Loaded resource={users}>
      {#snippet children(list)}
        <div class="row">
          {#each list as { id, name } (id)}{@render choice('users', id, name)}{:else}<p class="note">
              There are no users.
            </p>{/each}
        </div>
      {/snippet}
    </Loaded>
  </fieldset>
{:else}
  <Notice tone="warn">
    Whoever controls a full member can read every event, sign in as anyone and remove other nodes.
  </Notice>
{/if}

<style>
  fieldset {
    padding: 0;
    border: 0;
  }
  legend {
    padding: 0;
    font-weight: var(--bold);
  }
</style>
