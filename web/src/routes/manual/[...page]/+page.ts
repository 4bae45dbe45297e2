// Loads the text before the page is shown, so that the router finds the heading that the address names.
import { toApiError } from '#lib/api/index.ts';
import { readManual } from '#lib/manual/api.ts';
import { parseArticle } from '#lib/manual/article.ts';
import { error } from '@sveltejs/kit';
import type { PageLoad } from './$types';

export const load: PageLoad = async ({ params }) => {
  const name = params.page.replace(/\.md$/, '') || 'README';
  // The name is decoded, and must not lead out of the manual.
  if (!/^[\w/-]+$/.test(name)) error(404, 'Not Found');
  const file = `${name}.md`;
  try {
    return { article: parseArticle(file, await readManual(file)) };
  } catch (cause) {
    const { status, message } = toApiError(cause);
    error(status || 503, message);
  }
};
