// Fixtures for browser tests. Every test fails on a script error, a CSP violation or a request to another origin.
import { test as base, expect } from '@playwright/test';
import { waitWheneverBusy } from './busy';
import { Nodes } from './node';

export { expectAccessible, screenshot } from './accessibility';
export { ignoreBusy, refreshUntil, settled, waitWheneverBusy } from './busy';
export { sendSeries, type Series } from './metrics';
export { ADMIN, freePort, VigilNode, type User } from './node';
export { expect };

async function provideNodes(use: (nodes: Nodes) => Promise<void>) {
  const nodes = new Nodes();
  await use(nodes);
  await nodes.remove();
}

interface Fixtures {
  /** The time zone in the preferences. Empty as for a new user. */
  chosenZone: string;
  /** Nodes that live for one test. */
  nodes: Nodes;
  /** What has gone wrong in the browser. A test that provokes an error empties the list. */
  browserErrors: string[];
}

/* eslint-disable no-empty-pattern -- Playwright reads a fixture's dependencies from this pattern. */
export const test = base.extend<Fixtures, { sharedNodes: Nodes }>({
  chosenZone: ['UTC', { option: true }],
  context: async ({ context, chosenZone }, use) => {
    await context.addInitScript((timeZone) => {
      if (timeZone && origin !== 'null') localStorage['vigil.preferences'] ??= JSON.stringify({ timeZone });
    }, chosenZone);
    // The fixture `page` comes from here too.
    const newPage = context.newPage.bind(context);
    context.newPage = async () => waitWheneverBusy(await newPage());
    await use(context);
  },
  nodes: ({}, use) => provideNodes(use),
  sharedNodes: [({}, use) => provideNodes(use), { scope: 'worker' }],
  browserErrors: [
    async ({ context }, use) => {
      const errors: string[] = [];
      context.on('weberror', (error) => errors.push(error.error().stack ?? error.error().message));
      // Chromium reports CSP violations here, and also every refused API request, which pages handle.
      context.on('console', (message) => {
        const { url } = message.location();
        const isApiResponse = message.text().startsWith('Failed to load resource') && url.includes('/v1/');
        if (message.type() === 'error' && !isApiResponse) errors.push(`${message.text()} (${url})`);
      });
      context.on('request', (request) => {
        if (request.isNavigationRequest() || !request.url().startsWith('http')) return;
        const isForeign = new URL(request.url()).origin !== new URL(request.frame().url()).origin;
        if (isForeign) errors.push(`request to another origin: ${request.url()}`);
      });
      await use(errors);
      expect(errors, 'errors in the browser').toEqual([]);
    },
    { auto: true },
  ],
});
