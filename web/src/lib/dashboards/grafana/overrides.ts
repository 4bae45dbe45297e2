// Converts the overrides of a Grafana panel, and reports each property that is left out.
import { escapeRegex } from '#lib/metrics/promql.ts';
import { AXES, axisOf, compile, IGNORE_CASE, lookKeysOf, type Look, type Match, type Override } from '../overrides';
import { isOverTime, OVERRIDES_MAX, type QueryPanel } from '../schema';
import { COLOR_NAMES, isColor } from '../strokes';
import { unitNamed } from './display';
import { at, listAt, textAt } from './json';
import { legacyOverrides } from './legacy-overrides';
import type { Note } from './source';

type Target = Pick<QueryPanel, 'type' | 'unit'>;

const HAS_VARIABLE = /\$[{a-z_]/i;
const LINES = new Map<string, Look['line']>([
  ['solid', 'solid'],
  ['dash', 'dashed'],
  ['dot', 'dotted'],
]);

/** Grafana anchors an expression unless it stands between slashes. */
function regexMatch(written: string): Match | undefined {
  const [, source = `^${written}$`, flags = ''] = /^\/(.+)\/([gimsy]*)$/.exec(written) ?? [];
  const regex = flags.includes('i') ? IGNORE_CASE + source : source;
  try {
    compile(regex);
    return { regex };
  } catch {
    return undefined;
  }
}

/** An override knows a column by its name after the transformations. */
function nameMatch(shown: string, panel: unknown): Match | undefined {
  const renames = listAt(panel, 'transformations').flatMap((each) =>
    Object.entries(at(each, 'options.renameByName') ?? {}),
  );
  const name = renames.find(([, renamed]) => renamed === shown)?.[0] ?? shown;
  const query = /^Value #(.+)$/.exec(name)?.[1];
  if (query) return { query };
  if (name !== 'Value') return name ? { name } : undefined;
  // Prometheus's numbers have this name, whatever their legend.
  if (!textAt(panel, 'type').startsWith('table')) return {};
  const onlyQuery = listAt(panel, 'targets').length === 1 && textAt(panel, 'targets.0.refId');
  return onlyQuery ? { query: onlyQuery } : { name };
}

function matchOf(matcher: unknown, panel: unknown): Match | undefined {
  const option = textAt(matcher, 'options');
  if (HAS_VARIABLE.test(option)) return undefined;
  switch (at(matcher, 'id')) {
    case 'byName':
      return nameMatch(option, panel);
    case 'byRegexp':
      return regexMatch(option);
    case 'byFrameRefID':
      return option ? { query: option } : undefined;
    case 'byType':
      return option === 'number' && at(panel, 'type') !== 'table' ? {} : undefined;
    case 'byNames': {
      const names = listAt(matcher, 'options.names').map(String).map(escapeRegex).join('|');
      return { regex: at(matcher, 'options.mode') === 'exclude' ? `^(?!(?:${names})$)` : `^(?:${names})$` };
    }
    default:
      return undefined;
  }
}

function colorOf(written: string): string | undefined {
  if (written === 'text') return 'grey';
  const channels = /^rgba?\((\d+),\s*(\d+),\s*(\d+)/.exec(written)?.slice(1);
  const digits = channels?.map((channel) => Number(channel).toString(16).padStart(2, '0'));
  const hex = digits ? `#${digits.join('')}` : written.replace(/^#(.)(.)(.)$/, '#$1$1$2$2$3$3').slice(0, 7);
  return COLOR_NAMES.find((name) => written.endsWith(name)) ?? (isColor(hex) ? hex.toLowerCase() : undefined);
}

function stackingOf(value: unknown, panel: unknown, target: Target): Look {
  // Grafana writes an old graph's `stack: false` like this.
  if (at(value, 'group') === false) return { stacked: false };
  const usualGroup = at(panel, 'fieldConfig.defaults.custom.stacking.group') ?? 'A';
  // A series is put into a group of its own to keep it off the panel's stack.
  const isApart = target.type === 'column' && (at(value, 'group') ?? usualGroup) !== usualGroup;
  return { stacked: at(value, 'mode') !== 'none' && !isApart };
}

/** Empty if the property asks for what Vigil does anyway, and undefined if it cannot be kept. */
function lookFrom(property: unknown, panel: unknown, target: Target): Look | undefined {
  const value = at(property, 'value');
  const word = textAt(property, 'value');
  switch (at(property, 'id')) {
    case 'unit':
      // The panel's unit would be wrong for it.
      return { unit: unitNamed(word) ?? 'none' };
    case 'displayName':
      if (!word) return {};
      return HAS_VARIABLE.test(word) ? undefined : { rename: word };
    case 'color': {
      const color = /^(?:fixed|shades)$/.test(textAt(value, 'mode')) && colorOf(textAt(value, 'fixedColor'));
      return color ? { color } : undefined;
    }
    case 'custom.axisPlacement':
      if (word === 'left' || word === 'right') return { axis: word };
      return word === 'auto' ? {} : undefined;
    case 'custom.transform':
      return word === 'constant' ? undefined : { negative: word === 'negative-Y' };
    case 'custom.hideFrom':
      return at(value, 'viz') || !at(value, 'legend') ? { hidden: at(value, 'viz') === true } : undefined;
    case 'custom.hidden':
    case 'custom.hideFrom.viz':
      return { hidden: value === true };
    case 'custom.lineStyle':
      return { line: LINES.get(textAt(value, 'fill')) ?? 'solid' };
    case 'custom.drawStyle':
      if (word === 'points') return { line: 'points' };
      return word === 'line' ? {} : undefined;
    case 'custom.stacking':
      return stackingOf(value, panel, target);
    case 'custom.fillOpacity':
      return value === 0 ? {} : undefined;
    default:
      return undefined;
  }
}

/** `custom.lineWidth` becomes "line width". */
const inWords = (id: string) => id.replace('custom.', '').replace(/[A-Z]/g, ' $&').toLowerCase();

function convertOverride(override: unknown, panel: unknown, target: Target, note: Note): Override | undefined {
  const match = matchOf(at(override, 'matcher'), panel);
  if (!match) {
    note('Overrides that choose series by type, value, variable or an invalid expression are left out');
    return undefined;
  }
  const possible: readonly string[] = lookKeysOf(target.type);
  const look: Look = {};
  for (const property of listAt(override, 'properties')) {
    const id = textAt(property, 'id');
    const part = lookFrom(property, panel, target);
    if (part && Object.keys(part).every((key) => possible.includes(key))) Object.assign(look, part);
    else note(`The override “${inWords(id)}” is left out`);
    const word = textAt(property, 'value');
    if (id === 'unit' && !unitNamed(word)) note(`The unit ${word} is left out`);
    const wasStacked = id === 'custom.stacking' && at(property, 'value.mode') !== 'none' && at(property, 'value.group');
    if (wasStacked && !look.stacked && !match.name) note('A second stack is drawn as lines');
  }
  return Object.keys(look).length > 0 ? { ...match, ...look } : undefined;
}

function sharesAxisAmongUnits(overrides: Override[], panelUnit: Target['unit'] = 'none'): boolean {
  return AXES.some((axis) => {
    const units = overrides.filter((each) => axisOf(each, panelUnit) === axis).flatMap(({ unit }) => unit ?? []);
    return new Set(axis === 'left' ? [panelUnit, ...units] : units).size > 1;
  });
}

export function convertOverrides(panel: unknown, target: Target, note: Note): Override[] | undefined {
  const originals = [...legacyOverrides(panel), ...listAt(panel, 'fieldConfig.overrides')];
  const overrides = originals.flatMap((each) => convertOverride(each, panel, target, note) ?? []);
  if (at(panel, 'fieldConfig.defaults.custom.transform') === 'negative-Y') overrides.unshift({ negative: true });
  if (isOverTime(target) && sharesAxisAmongUnits(overrides, target.unit))
    note('Series of different units share an axis, which shows plain numbers');
  if (overrides.length > OVERRIDES_MAX) note(`Only the first ${OVERRIDES_MAX} overrides are kept`);
  return overrides.length > 0 ? overrides.slice(0, OVERRIDES_MAX) : undefined;
}
