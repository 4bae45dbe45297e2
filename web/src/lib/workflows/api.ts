// Requests about the runs of workflows, and the colours of their states.
import { api } from '#lib/api/index.ts';
import type * as Api from '#lib/api/types.ts';
import { href } from '#lib/nav.ts';
import type { Tone } from '#lib/ui/icons.ts';

export type Run = Api.WorkflowRun;

export const TONES: Partial<Record<Api.RunState | Api.StepState, Tone>> = {
  succeeded: 'good',
  done: 'good',
  asking: 'warn',
  retrying: 'warn',
  partial: 'bad',
  failed: 'bad',
};

const route = (id: string) => `/v1/workflows/runs/${encodeURIComponent(id)}`;

export const runLink = ({ id }: Run) => href('/workflows/runs', { id });

export const listRuns = (params: Record<string, string | number | undefined>, signal: AbortSignal) =>
  api.get<Api.RunList>('/v1/workflows/runs', { params, signal });

export const getRun = (id: string, signal: AbortSignal) => api.get<Run>(route(id), { signal });

export const answerRun = ({ id, question }: Run, answer: string) =>
  api.post(`${route(id)}/answer`, { answer, step: question?.step });

export const cancelRun = (id: string) => api.post(`${route(id)}/cancel`, {});
