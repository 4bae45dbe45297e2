// Users, groups and tokens as the API describes them, and their lists, which follow changes on any node.
import { api } from '#lib/api/index.ts';
import type * as Api from '#lib/api/types.ts';
import { resource } from '#lib/api/resource.svelte.ts';

export type Grant = Api.Grant;

export type User = Api.User;

export type Group = Api.Group;

export type Token = Api.TokenStatus;

type Lists = Api.Users & Api.Groups & Api.Tokens;

export const watchList = <Name extends keyof Lists>(name: Name) =>
  resource(async (signal) => (await api.get<Lists>(`/v1/${name}`, { signal }))[name], { live: ['accounts'] });
