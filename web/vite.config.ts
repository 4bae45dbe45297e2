// Build, development server and unit tests of a static single-page application. The node embeds `dist` and serves
// `index.html` for every page, with the path prefix and the Content Security Policy added.
//
// Pages are in `src/routes`, shared components in `src/lib/ui`, and the API client in `src/lib/api`. Build links with
// `href()`, which adds the prefix. The policy forbids `style` attributes and other origins. `tests/loading.spec.ts`
// enforces the size budgets.
import adapter from '@sveltejs/adapter-static';
import { sveltekit } from '@sveltejs/kit/vite';
import { defineConfig, type Plugin } from 'vitest/config';

/** SvelteKit hides its route announcer with a `style` attribute, which the Content Security Policy forbids. */
const announcerClass: Plugin = {
  name: 'announcer-class',
  enforce: 'pre',
  transform: (code, id) =>
    id.endsWith('/runtime/components/root.svelte')
      ? { code: code.replace(/style="position: absolute[^"]*"/, 'class="sr-only"'), map: null }
      : null,
};

/** Puts what most pages need into one file: over HTTP/1.1, every six files cost a round trip. */
const sharedChunk: Plugin = {
  name: 'shared-chunk',
  applyToEnvironment: ({ name }) => name === 'client',
  outputOptions(options) {
    const test =
      /node_modules\/(svelte|@sveltejs\/kit)\/|src\/lib\/(api\/|ui\/(?!HeatMap)|search\/(query|row|common|lexer|url|terms|results|vql|Completeness)\b|shell\/sections|rules\/CreateAlert|incidents\/debounced|entities\/(paths|OriginLinks)|dashboards\/store|documents\/api|traces\/(id|TraceLink)\b|[^/]+$)/;
    const groups = [
      // SvelteKit's entry sets the path prefix, which the shared file reads as it loads. So the entry must not import it.
      { name: 'boot', test: /kit\/src\/runtime\/client\/payload\.js|preload-helper/, priority: 1 },
      { name: 'shared', test, minShareCount: 2 },
    ];
    return { ...options, codeSplitting: { groups } };
  },
};

const kit = sveltekit({
  compilerOptions: { runes: true },
  // The test script builds elsewhere, to compare the result with `dist`.
  adapter: adapter({ pages: process.env.VIGIL_UI_OUT ?? 'dist', fallback: 'index.html' }),
  // The default name is a timestamp, which would make every build differ. A fixed name is not worth polling for.
  version: { name: 'vigil', pollInterval: 0 },
});

// The node accepts a change only if its Origin and Host headers agree.
const node = { target: process.env.VIGIL_URL ?? 'http://127.0.0.1:8080', changeOrigin: false };

export default defineConfig({
  plugins: [announcerClass, sharedChunk, kit],
  build: { assetsInlineLimit: 0, reportCompressedSize: false },
  server: { proxy: { '/v1': node, '/api/v1': node, '/loki': node, '/_manual': node } },
  test: { include: ['src/**/*.test.ts'], env: { TZ: 'UTC' } },
});
