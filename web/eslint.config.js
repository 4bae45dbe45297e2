// Lint rules. Types are checked by svelte-check.
import js from '@eslint/js';
import svelte from 'eslint-plugin-svelte';
import { defineConfig } from 'eslint/config';
import globals from 'globals';
import ts from 'typescript-eslint';

export default defineConfig(
  { ignores: ['dist', '.svelte-kit', 'test-results'] },
  js.configs.recommended,
  ts.configs.recommended,
  svelte.configs.recommended,
  { files: ['**/*.svelte', '**/*.svelte.ts'], languageOptions: { parserOptions: { parser: ts.parser } } },
  {
    languageOptions: { globals: { ...globals.browser, ...globals.node } },
    rules: {
      // TypeScript reports undefined names, and knows the DOM's types.
      'no-undef': 'off',
      // Links go through `href()` of #lib/nav.ts, which adds the path prefix.
      'svelte/no-navigation-without-resolve': 'off',
      // The Content Security Policy forbids `style` attributes; `style:` directives go through the CSSOM.
      'no-restricted-syntax': [
        'error',
        { selector: 'SvelteAttribute[key.name="style"]', message: 'Use a class or an SVG attribute.' },
      ],
    },
  },
);
