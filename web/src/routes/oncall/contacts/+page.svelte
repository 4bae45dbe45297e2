<!-- How users are reached. Users see their own contacts, and operators those of everybody. -->
<script lang="ts">
  import { page } from '$app/state';
  import { api } from '#lib/api/index.ts';
  import { resource } from '#lib/api/resource.svelte.ts';
  import type * as Api from '#lib/api/types.ts';
  import { href } from '#lib/nav.ts';
  import { contactsRoute, watchRouting } from '#lib/paging/api.ts';
  import ContactsForm from '#lib/paging/ContactsForm.svelte';
  import Problems from '#lib/paging/Problems.svelte';
  import { session } from '#lib/session.svelte.ts';
  import SendTest from '#lib/settings/SendTest.svelte';
  import { Card, Empty, Loaded, Status, Table, Page } from '#lib/ui/index.ts';

  const routing = watchRouting();
  const list = resource((signal) => api.get<Api.ContactList>('/v1/oncall/contacts', { signal }), {
    live: ['documents'],
  });
  const wanted = $derived(page.url.searchParams.get('user') ?? session.user?.id);
  const person = $derived(list.data?.people.find(({ id }) => id === wanted) ?? list.data?.people.at(0));
  const personId = $derived(person?.id);
  const loaded = resource(async (signal) => {
    const user = personId;
    return user ? { user, stored: await api.get<Api.Contacts>(contactsRoute(user), { signal }) } : null;
  });
</script>

<Page title="Contacts">
  <Problems routing={routing.data} />
  <Loaded resource={list}>
    {#snippet children({ people, providers })}
      {#if person}
        <div class="columns">
          <Card title="Contacts of {person.name}">
            <Loaded resource={loaded}>
              {#if loaded.data?.user === person.id}
                {#key person.id}<ContactsForm {...loaded.data} {providers} />{/key}
              {/if}
            </Loaded>
          </Card>
          <Card title="People">
            <Table label="People" columns={['User', 'Methods', 'Test']} rows={people} key={({ id }) => id}>
              {#snippet row({ id, name, methods, quiet })}
                <th scope="row"><a class="link" href={href('/oncall/contacts', { user: id })}>{name}</a></th>
                <td>
                  {methods.join(', ')}
                  {#if !methods.length}<Status tone="warn">Cannot be paged</Status>{/if}
                  {#if quiet}<span class="badge">In quiet hours</span>{/if}
                </td>
                <td>
                  {#if methods.length}<SendTest receiver={name} route="{contactsRoute(id)}/test" />{/if}
                </td>
              {/snippet}
            </Table>
          </Card>
        </div>
      {:else}
        <Empty title="Contacts belong to users">
          Someone without an account is paged through the receiver that has their name.
        </Empty>
      {/if}
    {/snippet}
  </Loaded>
</Page>
