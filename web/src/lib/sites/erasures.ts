// Erasure requests and their per-site receipts as the API reports them.
import type * as Api from '#lib/api/types.ts';

export type Receipt = Api.MemberErasure;

export type Erasure = Api.ErasureStatus;

type Appearance = { label: string; tone: 'good' | 'warn' | 'bad' | 'neutral' };

const STATES: Record<string, Appearance> = {
  done: { label: 'Done', tone: 'good' },
  held: { label: 'On legal hold', tone: 'warn' },
  'under way': { label: 'In progress', tone: 'warn' },
  waiting: { label: 'Waiting', tone: 'warn' },
  late: { label: 'Overdue', tone: 'bad' },
};

export const erasureState = (state: string): Appearance => STATES[state] ?? { label: state, tone: 'neutral' };
