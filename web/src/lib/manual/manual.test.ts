// Every link into and within the manual has a target, checked against the real `docs`.
import { guidePath } from '#lib/shell/sections.ts';
import { walkTokens } from 'marked';
import { readdirSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { expect, test } from 'vitest';
import { parseArticle } from './article';
import { manualPath, targetOf } from './links';
import { headingsOf, settingsOf } from './outline';

const filesIn = (directory: string) => readdirSync(directory, { recursive: true, encoding: 'utf8' });
const read = (file: string) => readFileSync(`../docs/${file}`, 'utf8');

const files = filesIn('../docs');
const articles = files.filter((file) => file.endsWith('.md')).map((file) => parseArticle(file, read(file)));
const addresses = new Set(['/openapi.json']);
for (const image of files.filter((file) => /\.(png|svg)$/.test(file))) addresses.add(`/_manual/${image}`);
for (const { file, headings } of articles) {
  addresses.add(manualPath(file));
  for (const { anchor } of headings.values()) addresses.add(`${manualPath(file)}#${anchor}`);
}

test('links and images within the manual have a target', () => {
  const paths: string[] = [];
  for (const { file, body } of articles) {
    walkTokens(body, (token) => {
      if (token.type !== 'link' && token.type !== 'image') return;
      const { kind, path } = targetOf(token.href, file);
      if (kind === 'page' || kind === 'file') paths.push(path);
    });
  }
  expect(paths.length).toBeGreaterThan(500);
  expect(paths.filter((path) => !addresses.has(path))).toEqual([]);
});

test('every page of the interface has a guide', () => {
  const pages = filesIn('src/routes').filter((file) => file.endsWith('+page.svelte') && !file.startsWith('manual'));
  const hasGuide = (route: string) => guidePath(route) !== '/manual' && addresses.has(guidePath(route));
  expect(pages.map((file) => dirname(`/${file}`)).filter((route) => !hasGuide(route))).toEqual([]);
});

test('links to the manual in components have a target', () => {
  const sources = filesIn('src').filter((file) => file.endsWith('.svelte'));
  const links = sources.flatMap((file) => readFileSync(`src/${file}`, 'utf8').match(/(?<=')\/manual[^']*/g) ?? []);
  expect(links.filter((path) => !addresses.has(path))).toEqual([]);
});

test('a script or a source file is not linked', () => {
  expect(targetOf('javascript:alert(1)', 'README.md').kind).toBe('source');
  expect(targetOf('../../deploy/a.yml', 'guides/a.md')).toEqual({ kind: 'source', path: 'deploy/a.yml' });
});

test('the outline leads to pages, repeated headings and settings', () => {
  expect(headingsOf('internals/1.md\n# Why\na.md\n# Rules\n## `Rules`')).toEqual([
    { label: 'Rules', path: '/manual/a' },
    { label: 'Rules · Rules', path: '/manual/a#rules-1' },
    { label: 'Why', path: '/manual/internals/1' },
  ]);
  expect(settingsOf(read('reference/settings.md')).map(({ label }) => label)).toContain('web.public_url');
});
