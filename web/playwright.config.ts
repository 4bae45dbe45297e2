// Browser tests against real nodes. VIGIL_BIN names the binary and CHROMIUM the browser.
import { defineConfig } from '@playwright/test';
import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';

const directories = (process.env.PATH ?? '').split(delimiter);
const installed = ['chromium-headless-shell', 'chromium', 'chromium-browser', 'google-chrome']
  .flatMap((name) => directories.map((directory) => join(directory, name)))
  .find((path) => existsSync(path));

export default defineConfig({
  testDir: 'tests',
  testMatch: process.env.VIGIL_MEASURE ? '*.measure.ts' : '*.spec.ts',
  workers: 2,
  forbidOnly: Boolean(process.env.CI),
  // scripts/test-web reads the report, to repeat only the files with failed tests.
  reporter: [['list'], ['json', { outputFile: 'test-results/report.json' }]],
  // Generous, because tests wait for conditions and machines may be busy.
  timeout: 600_000,
  expect: { timeout: 60_000 },
  use: {
    actionTimeout: 60_000,
    viewport: { width: 1440, height: 900 },
    // Not UTC, which the harness chooses, so that a time that ignores the preference fails a test.
    timezoneId: 'Asia/Kolkata',
    launchOptions: { executablePath: process.env.CHROMIUM || installed },
    screenshot: 'only-on-failure',
  },
});
