// The parts of the search page.
import { expect, type Page } from '@playwright/test';
import { settled } from './busy';

export const editor = (page: Page) => page.getByRole('textbox', { name: 'Query' });
export const count = (page: Page) => page.getByTestId('count');
export const list = (page: Page) => page.getByRole('table', { name: 'Events', exact: true });
export const panel = (page: Page) => page.getByRole('region', { name: 'Event details' });
export const button = (page: Page, name: string | RegExp) => page.getByRole('button', { name, exact: true });
export const param = (page: Page, name: string) => new URL(page.url()).searchParams.get(name);

export async function openSearch(page: Page, node: { url: string }, params: Record<string, string> = {}) {
  await page.goto(`${node.url}/search?${new URLSearchParams(params)}`);
  await expect(count(page)).toContainText('event');
  await settled(page);
}
