// Lays out the service map in columns, callers to the left of what they call (Sugiyama's method).
// Neither the number of calls nor the order of the input affects the result, so a refresh moves nothing.

export interface Call {
  client: string;
  server: string;
}

export interface Box {
  name: string;
  x: number;
  y: number;
  width: number;
}

export interface MapLayout<C extends Call> {
  boxes: Box[];
  /** Each path leads from the client to the server. */
  arrows: { call: C; path: string; isBackward: boolean }[];
  width: number;
  height: number;
}

/** A place in a column: a service, or, without a name, a lane through which arrows pass. */
interface Slot {
  name?: string;
  column: number;
  /** The middle. */
  y: number;
  left: Slot[];
  right: Slot[];
}

export const BOX_HEIGHT = 44;
const ROW_GAP = 14;
const COLUMN_GAP_MIN = 40;
const COLUMN_GAP_MAX = 220;
/** Keeps an arrow that points back apart from the one that points forward. */
const BACKWARD_OFFSET = 12;
const SWEEPS = 12;

const sum = (values: number[]) => values.reduce((a, b) => a + b, 0);
const highest = (values: number[]) => values.reduce((a, b) => Math.max(a, b), 0);
const compare = (a: string, b: string) => Number(a > b) - Number(a < b);
const heightOf = (slot: Slot) => (slot.name === undefined ? 0 : BOX_HEIGHT);
const middleOf = (slots: Slot[]) => (slots.length > 0 ? sum(slots.map(({ y }) => y)) / slots.length : undefined);

/** All that can be reached from `start`, the nearest first. */
function reachable(start: string, next: (name: string) => string[]): Set<string> {
  const found = new Set([start]);
  for (const name of found) next(name).forEach((other) => found.add(other));
  return found;
}

/** The callers of each service. Of a cycle, the call that is farthest from where requests enter is left out. */
function callersWithoutCycles(names: string[], calls: Call[], entrance?: string): Map<string, string[]> {
  const outgoing = Map.groupBy(calls, ({ client }) => client);
  const incoming = Map.groupBy(calls, ({ server }) => server);
  const calleesOf = (name: string) => outgoing.get(name)?.map(({ server }) => server) ?? [];
  const inwardness = (name: string) => (incoming.get(name)?.length ?? 0) / (calleesOf(name).length + 1);
  const entrances = names.toSorted(
    (a, b) => Number(b === entrance) - Number(a === entrance) || inwardness(a) - inwardness(b),
  );

  const callers = new Map(names.map((name): [string, string[]] => [name, []]));
  for (const client of new Set(entrances.flatMap((name) => [...reachable(name, calleesOf)]))) {
    const upstream = reachable(client, (name) => callers.get(name) ?? []);
    for (const server of calleesOf(client)) if (!upstream.has(server)) callers.get(server)?.push(client);
  }
  return callers;
}

/** Puts every service to the right of its callers. */
function assignColumns(callers: Map<string, string[]>): Map<string, number> {
  const columns = new Map<string, number>();
  function columnOf(name: string): number {
    const column = columns.get(name) ?? highest((callers.get(name) ?? []).map((caller) => columnOf(caller) + 1));
    columns.set(name, column);
    return column;
  }
  for (const name of callers.keys()) columnOf(name);
  return columns;
}

/** Moves the slots as close to their wanted places as their order and their heights allow. */
function place(column: Slot[], wanted: (slot: Slot) => number) {
  // Slots that would overlap form a group, which moves by the mean of its members' wishes.
  const groups: { total: number; count: number }[] = [];
  let top = 0;
  for (const slot of column) {
    const packed = top + heightOf(slot) / 2;
    const group = { total: wanted(slot) - packed, count: 1 };
    let above = groups.at(-1);
    while (above && above.total / above.count > group.total / group.count) {
      group.total += above.total;
      group.count += above.count;
      groups.pop();
      above = groups.at(-1);
    }
    groups.push(group);
    slot.y = packed;
    top += heightOf(slot) + ROW_GAP;
  }
  const shifts = groups.flatMap(({ total, count }) => Array<number>(count).fill(total / count));
  column.forEach((slot, index) => (slot.y += shifts[index]));
}

/** Orders each column by the places of its neighbours, which removes crossings, and then straightens the arrows. */
function arrange(columns: Slot[][]) {
  for (let sweep = 0; sweep <= SWEEPS; sweep++) {
    const side = sweep % 2 === 0 ? 'left' : 'right';
    const wanted = (slot: Slot) => middleOf(slot[side]) ?? slot.y;
    for (const column of side === 'left' ? columns : columns.toReversed()) {
      column.sort((a, b) => wanted(a) - wanted(b));
      place(column, wanted);
    }
  }
  for (let sweep = 0; sweep < SWEEPS; sweep++) {
    for (const column of columns) place(column, (slot) => middleOf([...slot.left, ...slot.right]) ?? slot.y);
  }
  const top = Math.min(...columns.map(([first]) => first.y - heightOf(first) / 2));
  for (const slot of columns.flat()) slot.y = Math.round(slot.y - top);
}

/** The slots of each column, and those that each call passes. Arrows to the same server share their lanes. */
function route<C extends Call>(calls: C[], columnOf: Map<string, number>) {
  const columns: Slot[][] = [];
  const slots = new Map<string, Slot>();

  function slotFor(name: string, column = columnOf.get(name) ?? 0): Slot {
    const key = `${column} ${name}`;
    const known = slots.get(key);
    if (known) return known;
    const slot = { name: column === columnOf.get(name) ? name : undefined, column, y: 0, left: [], right: [] };
    slots.set(key, slot);
    (columns[column] ??= []).push(slot);
    return slot;
  }

  const routes = calls.map((call) => {
    const server = slotFor(call.server);
    let slot = slotFor(call.client);
    const isBackward = server.column < slot.column;
    const stops = [slot];
    while (slot !== server) {
      const next = slotFor(call.server, slot.column + (isBackward ? -1 : 1));
      slot[isBackward ? 'left' : 'right'].push(next);
      next[isBackward ? 'right' : 'left'].push(slot);
      stops.push(next);
      slot = next;
    }
    return { call, stops, isBackward };
  });
  return { columns, routes };
}

/** Curves between the columns and straight lines across them, so that no arrow passes behind a box. */
function pathThrough(stops: Slot[], isBackward: boolean, bounds: { x: number; width: number }[]): string {
  const points = stops.map((slot) => {
    const { x, width } = bounds[slot.column];
    const y = slot.y + (isBackward && slot.name !== undefined ? BACKWARD_OFFSET : 0);
    return isBackward ? { enter: x + width, leave: x, y } : { enter: x, leave: x + width, y };
  });
  const arrowhead = isBackward ? -8 : 8;
  const curves = points.slice(1).map((to, index) => {
    const from = points[index];
    const end = to.enter - arrowhead;
    const middle = (from.leave + end) / 2;
    return `H${from.leave}C${middle} ${from.y} ${middle} ${to.y} ${end} ${to.y}H${to.enter}`;
  });
  return `M${points[0].leave} ${points[0].y}${curves.join('')}`;
}

/** Fills the `available` width if the columns fit into it. Services without calls go in rows below the others. */
export function layOutMap<C extends Call>(
  services: string[],
  allCalls: C[],
  widthOf: (name: string) => number,
  available: number,
  /** Where most requests enter. It stays on the left even if it is part of a cycle. */
  entrance?: string,
): MapLayout<C> {
  const known = new Set(services);
  const calls = allCalls
    .filter(({ client, server }) => client !== server && known.has(client) && known.has(server))
    .sort((a, b) => compare(a.client, b.client) || compare(a.server, b.server));
  const connected = new Set(calls.flatMap(({ client, server }) => [client, server]));
  const callers = callersWithoutCycles([...connected], calls, entrance);
  const { columns, routes } = route(calls, assignColumns(callers));
  arrange(columns);

  const widths = columns.map((column) => highest(column.map(({ name }) => (name === undefined ? 0 : widthOf(name)))));
  const spare = Math.floor((available - sum(widths)) / Math.max(columns.length - 1, 1));
  const gap = Math.max(COLUMN_GAP_MIN, Math.min(COLUMN_GAP_MAX, spare));
  const bounds = widths.map((width, index) => ({ x: sum(widths.slice(0, index)) + index * gap, width }));
  const slots = columns.flat();
  const boxes = slots.flatMap(({ name, column, y }) =>
    name === undefined ? [] : { name, ...bounds[column], y: y - BOX_HEIGHT / 2 },
  );
  const bottom = highest(slots.map((slot) => slot.y + heightOf(slot) / 2));

  const loners = services.filter((name) => !connected.has(name)).sort(compare);
  boxes.push(...inRows(loners, highest(loners.map(widthOf)), bottom && bottom + 2 * ROW_GAP, available));

  return {
    boxes,
    arrows: routes.map(({ stops, ...arrow }) => ({ ...arrow, path: pathThrough(stops, arrow.isBackward, bounds) })),
    width: highest(boxes.map(({ x, width }) => x + width)),
    height: highest([bottom, ...boxes.map(({ y }) => y + BOX_HEIGHT)]),
  };
}

function inRows(names: string[], width: number, top: number, available: number): Box[] {
  const perRow = Math.max(1, Math.floor(available / (width + ROW_GAP)));
  return names.map((name, index) => ({
    name,
    x: (index % perRow) * (width + ROW_GAP),
    y: top + Math.floor(index / perRow) * (BOX_HEIGHT + ROW_GAP),
    width,
  }));
}
