// What a dashboard tells all of its panels and charts.
import { getContext, setContext } from 'svelte';
import type { Incident } from '#lib/incidents/api.ts';

export interface Board {
  /** Nothing on a wall display leads to another page. */
  readonly isWall: boolean;
  readonly incidents: Incident[];
}

const KEY = Symbol('board');

export const setBoard = (board: Board) => setContext(KEY, board);

/** Undefined outside a dashboard. */
export const getBoard = () => getContext<Board | undefined>(KEY);
