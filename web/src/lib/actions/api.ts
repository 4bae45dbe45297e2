// Types and requests for response actions.
import { api } from '#lib/api/index.ts';
import type * as Api from '#lib/api/types.ts';
import { capitalize } from '#lib/format.ts';
import type { Params } from '#lib/nav.ts';

export type Action = Api.ActionView;

export const WAITING = ['awaiting_approval', 'queued'];
export const IN_FORCE = ['active', 'running', 'reverting'];
const FAILED = ['refused', 'failed', 'unknown', 'denied', 'timed_out', 'cancelled'];
export const ENDED = [...FAILED, 'done', 'observed', 'simulated', 'reverted', 'expired', 'superseded'];

export const listActions = (params: Params, signal: AbortSignal) =>
  api.get<Api.ActionList>('/v1/actions', { params, signal });

export const decide = (action: Action, decision: Api.ActionDecisionRequest) =>
  api.post<Action>(`/v1/actions/${encodeURIComponent(action.id)}`, decision);

export const stateText = ({ state }: Action) => capitalize(state.replaceAll('_', ' '));

/** Explains the state, or says why it may be out of date. */
export function detailText({ node, state, detail, unanswered, reachable }: Action): string {
  if (unanswered) return `Recorded, but ${node} ${reachable ? 'has not answered yet' : 'is unreachable'}`;
  return reachable || ENDED.includes(state) ? detail : `As last reported; ${node} is unreachable`;
}

export const resultText = (action: Action) =>
  [`${action.summary}: ${stateText(action).toLowerCase()}`, detailText(action)].filter(Boolean).join('. ');
