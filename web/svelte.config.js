// A static single-page application. The node embeds `dist` and serves `index.html` for every page,
// with the path prefix and the Content Security Policy added.
//
// Pages are in `src/routes`, shared components in `src/lib/ui`, and the API client in `src/lib/api`. Build links with
// `href()`, which adds the prefix. The policy forbids `style` attributes and other origins. `tests/loading.spec.ts`
// enforces the size budgets.
import adapter from '@sveltejs/adapter-static';

/** @type {import('@sveltejs/kit').Config} */
export default {
  compilerOptions: { runes: true },
  kit: {
    // The test script builds elsewhere, to compare the result with `dist`.
    adapter: adapter({ pages: process.env.VIGIL_UI_OUT ?? 'dist', fallback: 'index.html' }),
    // The default is a timestamp, which would make every build differ.
    version: { name: 'vigil' },
  },
};
