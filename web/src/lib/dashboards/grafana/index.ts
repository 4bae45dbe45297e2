// Converts a dashboard of Grafana, and reports everything that is skipped or differs.
import { toApiError } from '#lib/api/error.ts';
import { parseDuration } from '#lib/time-range.ts';
import { allowedSize, ROW_HEIGHT, sizeOf } from '../layout';
import {
  GRID_COLUMNS,
  isOverTime,
  PANELS_MAX,
  parseDashboard,
  REFRESH_INTERVALS,
  VARIABLES_MAX,
  WIDTH_MIN,
  type Dashboard,
  type Panel,
  type Variable,
} from '../schema';
import { at, listAt, numberAt, textAt } from './json';
import { convertPanel, titleOf } from './panels';
import { Source, type Note } from './source';
import { convertVariable } from './variables';

/** For each reason, the names of the panels and variables that it concerns. */
export type Remarks = Map<string, string[]>;

export interface Imported {
  dashboard: Dashboard;
  skipped: Remarks;
  changed: Remarks;
}

const GRAFANA_COLUMNS = 24;
const CHART_HEIGHT_MIN = 8;

/** Before Grafana 5, panels flowed through rows of twelve columns. */
function fromRows(rows: unknown[]): unknown[] {
  let y = 0;
  return rows.flatMap((row) => {
    const h = (parseInt(String(at(row, 'height'))) || 250) / ROW_HEIGHT;
    let x = GRAFANA_COLUMNS;
    const panels = listAt(row, 'panels').map((panel) => {
      const w = 2 * (numberAt(panel, 'span') ?? 4);
      if (x + w > GRAFANA_COLUMNS) {
        x = 0;
        y += 1;
      }
      x += w;
      return { ...Object(panel), gridPos: { y, w, h } };
    });
    const heading = { type: 'row', title: at(row, 'title'), collapsed: at(row, 'collapse'), repeat: at(row, 'repeat') };
    return at(row, 'showTitle') || heading.collapsed ? [heading, ...panels] : panels;
  });
}

/** From the top left. A collapsed row holds its panels itself. */
function inReadingOrder(panels: unknown[]): unknown[] {
  const position = (panel: unknown) =>
    (numberAt(panel, 'gridPos.y') ?? 0) * GRAFANA_COLUMNS + (numberAt(panel, 'gridPos.x') ?? 0);
  return panels
    .toSorted((a, b) => position(a) - position(b))
    .flatMap((panel) => [panel, ...inReadingOrder(listAt(panel, 'panels'))]);
}

interface Placed {
  panel: Panel;
  original: unknown;
}

/** Gives the panels of one line the same height, and widths in their old proportions that fill it. */
function fillLine(line: Placed[]): Panel[] {
  if (line.length * WIDTH_MIN > GRID_COLUMNS) {
    const half = Math.ceil(line.length / 2);
    return [...fillLine(line.slice(0, half)), ...fillLine(line.slice(half))];
  }
  const wanted = line.map(({ original }) => Math.max(1, numberAt(original, 'gridPos.w') ?? 1));
  const widths = line.map(() => WIDTH_MIN);
  for (let used = line.length * WIDTH_MIN; used < GRID_COLUMNS; used++) {
    const shares = widths.map((width, index) => width / wanted[index]);
    widths[shares.indexOf(Math.min(...shares))] += 1;
  }
  const heights = line.map(({ panel, original }) => {
    const height = numberAt(original, 'gridPos.h') ?? sizeOf(panel).height;
    return isOverTime(panel) ? Math.max(height, CHART_HEIGHT_MIN) : height;
  });
  return line.map(({ panel }, index) => ({ ...panel, ...allowedSize(widths[index], Math.max(...heights)) }));
}

/** Panels that began at the same height stay side by side. Lines leave no holes where a panel is skipped. */
function arrange(placed: Placed[]): Panel[] {
  const lines: Placed[][] = [];
  for (const each of placed) {
    const line = lines.at(-1);
    const hasHeading = each.panel.type === 'section' || line?.[0].panel.type === 'section';
    const isBeside =
      line && at(each.original, 'gridPos') && at(line[0].original, 'gridPos.y') === at(each.original, 'gridPos.y');
    if (isBeside && !hasHeading) line.push(each);
    else lines.push([each]);
  }
  return lines.flatMap(fillLine);
}

/** The longest interval that is not longer, or else the shortest. `auto` counts as a minute. */
function nearestRefresh(every: string): string {
  const length = (interval: string) => parseDuration(interval) ?? 60_000;
  return REFRESH_INTERVALS.findLast((interval) => length(interval) <= length(every)) ?? REFRESH_INTERVALS[0];
}

function convert(original: unknown): Imported {
  const source = new Source(original);
  const skipped: Remarks = new Map();
  const changed: Remarks = new Map();
  const remark = (remarks: Remarks, reason: string, name: string) =>
    remarks.set(reason, [...(remarks.get(reason) ?? []), name]);

  function attempt(name: string, work: (note: Note) => void) {
    const differences = new Set<string>();
    try {
      work((difference) => differences.add(difference));
      differences.forEach((difference) => remark(changed, difference, name));
    } catch (error) {
      remark(skipped, toApiError(error).message, name);
    }
  }

  const variables: Variable[] = [];
  for (const each of source.variables) {
    attempt(`$${textAt(each, 'name')}`, (note) => {
      if (variables.length >= VARIABLES_MAX) throw new Error(`A dashboard has at most ${VARIABLES_MAX} variables`);
      const variable = convertVariable(each, source, note);
      if (variable) variables.push(variable);
    });
  }
  const placed: Placed[] = [];
  for (const each of [...inReadingOrder(listAt(original, 'panels')), ...fromRows(listAt(original, 'rows'))]) {
    attempt(titleOf(each), (note) => {
      if (placed.length >= PANELS_MAX) throw new Error(`A dashboard has at most ${PANELS_MAX} panels`);
      placed.push({ panel: convertPanel(source.unlinked(each), source, note), original: each });
    });
  }
  for (const each of listAt(original, 'annotations.list')) {
    if (!at(each, 'builtIn')) remark(skipped, 'Charts mark incidents instead of annotations', textAt(each, 'name'));
  }
  for (const each of listAt(original, 'links')) remark(skipped, 'Vigil has no links above a dashboard', titleOf(each));

  const start = textAt(original, 'time.from');
  const from = /^now(-\d+[smhdwy])$/.exec(start)?.[1];
  if (start && !from) remark(changed, 'The default time range is the last hour', start);
  const end = textAt(original, 'time.to');
  if (from && end && end !== 'now') remark(changed, 'The default time range ends now', end);
  const zone = textAt(original, 'timezone');
  if (zone && zone !== 'browser') remark(changed, 'Times are in each reader’s time zone', zone);
  const every = textAt(original, 'refresh');
  const refresh = every ? nearestRefresh(every) : undefined;
  if (every && refresh !== every) remark(changed, `The dashboard refreshes every ${refresh}`, every);
  const dashboard = parseDashboard({
    title: titleOf(original),
    description: textAt(original, 'description'),
    from,
    refresh,
    variables,
    panels: arrange(placed),
  });
  return { dashboard, skipped, changed };
}

/** Reads a dashboard of Grafana or of Vigil, as exported or as their APIs return it. */
export function importDashboard(json: string): Imported {
  let parsed: unknown;
  try {
    parsed = JSON.parse(json);
  } catch (error) {
    throw new Error(`this is not JSON: ${toApiError(error).message}`, { cause: error });
  }
  const document = at(parsed, 'dashboard') ?? at(parsed, 'spec') ?? parsed;
  if (at(document, 'elements'))
    throw new Error('this is Grafana’s V2 resource; export the dashboard with the model Classic');
  const marks = ['schemaVersion', 'templating', 'rows', 'uid', 'panels.0.gridPos', 'panels.0.targets'];
  if (marks.some((path) => at(document, path) !== undefined)) return convert(document);
  return { dashboard: parseDashboard(document), skipped: new Map(), changed: new Map() };
}
