// Accessibility checks and screenshots of a page in its present state.
//
// The target is WCAG 2.2 level AAA where it applies. `pages.spec.ts` runs on every route: axe with its A, AA and AAA
// rules in both themes, a walk with the Tab key, and widths from 320 to 3840 px. This is the status of every AAA
// criterion; "reviewed" means that no test checks it.
//
// - 1.2.6–1.2.9, 1.4.7 audio and video: not applicable. There is none.
// - 1.3.6 Identify purpose: met. Landmarks and control names: axe. Sign-in fields have `autocomplete`: reviewed.
// - 1.4.6 Contrast (enhanced): met. axe; `tokens.test.ts` for the colours of SVG and overlapping text, which axe cannot
//   measure.
// - 1.4.8 Visual presentation: met for prose. Line height and alignment: `pages.spec.ts`. Paragraphs are at most 80
//   characters wide and follow forced colours: reviewed. Log lines are wider.
// - 1.4.9 Images of text: met. Reviewed: there are none.
// - 2.1.3 Keyboard (no exception): met. Tab walk in `pages.spec.ts`; shortcuts in `shell.spec.ts`; histogram in
//   `search.spec.ts`.
// - 2.2.3 No timing: met, except for security. Reviewed: visible messages and key sequences have no timer. Sessions,
//   invitations and one-time codes expire.
// - 2.2.4 Interruptions: met. Live updates can be turned off: `shell.spec.ts`. The live tail starts on request and can
//   be paused.
// - 2.2.5 Re-authenticating: partly met. An unsent query (`shell.spec.ts`) or rule survives signing in again. Other
//   forms do not.
// - 2.2.6 Timeouts: met. Help states the limits, and a warning offers to extend the session: `shell.spec.ts`.
// - 2.3.2 Three flashes, 2.3.3 Animation: met. Nothing is animated with reduced motion: `pages.spec.ts`. Nothing
//   flashes: reviewed.
// - 2.4.8 Location: met. `aria-current` in `shell.spec.ts`; unique titles in `pages.spec.ts`.
// - 2.4.9 Link purpose (link only): partly met. Links have names: axe. Some, such as values in tables, need their row
//   to be understood.
// - 2.4.10 Section headings: met. Heading order: axe. Pages with several sections have a heading for each: reviewed.
// - 2.4.12 Focus not obscured, 2.4.13 Focus appearance: met. Each stop of the Tab walk, at 1440 px; contrast in
//   `tokens.test.ts`.
// - 2.5.5 Target size (enhanced): met at comfortable density. Targets are measured on every route. At compact density,
//   the default with a mouse, dense rows and their buttons are 24 px.
// - 2.5.6 Concurrent input: met. Reviewed: no input method is disabled, and nothing needs dragging.
// - 3.1.3 Unusual words, 3.1.4 Abbreviations: partly met. Help has a glossary of Vigil's terms. Common technical terms,
//   such as JSON, are not explained.
// - 3.1.5 Reading level: not met. Sentences are short, but assume knowledge of system administration.
// - 3.1.6 Pronunciation: not applicable. No meaning depends on it.
// - 3.2.5 Change on request: met. Reviewed: lists update in place, and only an ended session leaves the page by itself.
// - 3.3.5 Help: met. Reviewed: fields have hints, errors say what to do, and `?` opens help.
// - 3.3.6 Error prevention (all): met. Reviewed: input is validated, and destructive changes are previewed or
//   confirmed.
// - 3.3.9 Accessible authentication (enhanced): met. Reviewed: passwords and codes can be pasted or filled in by a
//   password manager; there are no puzzles.
import { expect, type Page } from '@playwright/test';
import type Axe from 'axe-core';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { settled } from './busy';

/** Exists only in a page that has evaluated `AXE_SOURCE`. */
declare const axe: typeof Axe;

const AXE_SOURCE = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');
const TAGS = ['wcag2a', 'wcag2aa', 'wcag2aaa', 'wcag21a', 'wcag21aa', 'wcag22aa', 'best-practice'];
const NARROW = { width: 320, height: 640 };

/** Runs the axe rules with these tags or ids. */
async function violations(page: Page, tagsOrIds: string[]): Promise<string[]> {
  if (await page.evaluate(() => typeof axe === 'undefined')) await page.evaluate(AXE_SOURCE);
  return page.evaluate(async (runOnly) => {
    // Describing the elements that pass would take longer than checking them.
    const results = await axe.run({ runOnly, resultTypes: ['violations'] });
    return results.violations.flatMap(({ id, nodes }) =>
      nodes.slice(0, 5).map(({ html, failureSummary }) => `${id}: ${html.slice(0, 160)} ${failureSummary}`),
    );
  }, tagsOrIds);
}

/** Runs in the page. Targets are 44 px (WCAG 2.5.5), or 24 px in `data-dense` at compact density (2.5.8). */
function smallTargets(): string[] {
  const roles = ['button', 'tab', 'option', 'slider', 'menuitem'].map((role) => `[role=${role}]`);
  const scope = [...document.querySelectorAll('dialog:modal')].at(-1) ?? document;
  const isCompact = document.documentElement.dataset.density === 'compact';
  return [...scope.querySelectorAll(`a[href], button, input, select, textarea, summary, ${roles}`)].flatMap(
    (element) => {
      if (!element.checkVisibility({ visibilityProperty: true }) || element.closest('.sr-only')) return [];
      const isInline = element.matches('a') && getComputedStyle(element).display === 'inline';
      if (isInline && element.parentElement?.textContent.trim() !== element.textContent.trim()) return [];
      const { width, height } = (element.closest('label') ?? element).getBoundingClientRect();
      const minimum = isCompact && element.closest('[data-dense]') ? 24 : 44;
      const size = `${Math.round(width)}×${Math.round(height)}`;
      return Math.min(width, height) < minimum - 0.5 ? [`target ${size}: ${element.outerHTML.slice(0, 160)}`] : [];
    },
  );
}

/** Runs in the page. Names the elements that make the page, a dialog or a table scroll sideways. */
export function overflow(): string[] {
  return [document.documentElement, ...document.querySelectorAll('dialog, :has(> table.table)')]
    .filter((box) => box.scrollWidth > box.clientWidth + 1)
    .map((box) => {
      const edge = box.getBoundingClientRect().right + 1;
      const culprit = [...box.querySelectorAll('*')].findLast(
        (element) => element.getBoundingClientRect().right > edge,
      );
      return `scrolls sideways at ${innerWidth} px: ${(culprit ?? box).outerHTML.slice(0, 160)}`;
    });
}

/** axe with the AAA rules in both themes, target sizes, and no sideways scrolling at 320 px. */
export async function expectAccessible(page: Page): Promise<void> {
  await settled(page);
  await page.emulateMedia({ colorScheme: 'light' });
  const problems = await violations(page, TAGS);
  // Only colours depend on the theme.
  await page.emulateMedia({ colorScheme: 'dark' });
  const colorRules = ['color-contrast', 'color-contrast-enhanced', 'link-in-text-block'];
  problems.push(...(await violations(page, colorRules)).map((text) => `dark ${text}`));
  await page.emulateMedia({ colorScheme: 'light' });
  problems.push(...(await page.evaluate(smallTargets)), ...(await page.evaluate(overflow)));

  const viewport = page.viewportSize() ?? NARROW;
  await page.setViewportSize(NARROW);
  await settled(page);
  problems.push(...(await page.evaluate(smallTargets)), ...(await page.evaluate(overflow)));
  await page.setViewportSize(viewport);
  await settled(page);
  expect([...new Set(problems)], `accessibility of ${page.url()}`).toEqual([]);
}

/** Saves the page in both themes, wide and narrow, if VIGIL_SCREENSHOTS names a directory. */
export async function screenshot(page: Page, name: string): Promise<void> {
  const directory = process.env.VIGIL_SCREENSHOTS;
  if (!directory) return;
  for (const viewport of [NARROW, page.viewportSize() ?? NARROW]) {
    await page.setViewportSize(viewport);
    for (const colorScheme of ['dark', 'light'] as const) {
      await page.emulateMedia({ colorScheme });
      await settled(page);
      await page.screenshot({ path: join(directory, `${name}-${viewport.width}-${colorScheme}.png`), fullPage: true });
    }
  }
}
