// Requests about escalation policies.
import { api } from '#lib/api/index.ts';
import type * as Api from '#lib/api/types.ts';

export const previewPolicy = (request: Api.PolicyPreviewRequest, signal?: AbortSignal) =>
  api.post<Api.PolicyPreview>('/v1/oncall/preview', request, { signal });
