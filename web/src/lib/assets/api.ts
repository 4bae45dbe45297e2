// Types and requests for the inventory of assets.
import { api } from '#lib/api/index.ts';
import type * as Api from '#lib/api/types.ts';
import { capitalize } from '#lib/format.ts';
import { href, type Params } from '#lib/nav.ts';

export type Asset = Api.Asset;

const options = (values: string[]) => values.map((value) => ({ value, label: capitalize(value) }));
export const KINDS = options(['host', 'service', 'user']);
export const CRITICALITIES = options(['critical', 'high', 'medium', 'low']);

/** The page that lists an asset. */
export const assetHref = ({ kind, name }: Asset) => href('/assets', { kind, q: name });

export const listAssets = (params: Params, signal: AbortSignal) =>
  api.get<Api.AssetList>('/v1/assets', { params, signal });

export const editAsset = (edit: Api.AssetEdit) => api.post<Asset>('/v1/assets', edit);

export const deleteAsset = ({ kind, name }: Asset) => api.delete<Asset>('/v1/assets', { params: { kind, name } });

export const importAssets = (file: File, params: Params, signal?: AbortSignal) =>
  api.post<Api.AssetImport>('/v1/assets/import', file, { params, signal, headers: { 'Content-Type': 'text/csv' } });
