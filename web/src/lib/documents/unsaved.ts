// Protects the unsaved text of a document. Call during component initialization.
import { beforeNavigate } from '$app/navigation';
import { page } from '$app/state';
import { isPublicPage, keepOnSignIn } from '#lib/nav.ts';

const documentAt = (url: URL) => `${url.pathname} ${url.searchParams.get('id')} ${url.searchParams.has('new')}`;

/** A receiver may hold a topic or a pasted URL that is a credential, which must stay out of the browser's history. */
const fitsInUrl = (kind?: string) => kind !== 'receivers';

/** The text that has come back from a sign-in, and the versions from which it started. */
export function restoredDraft(kind: string): { text: string; base: string[] } | undefined {
  const text = page.url.searchParams.get('yaml');
  return text && fitsInUrl(kind) ? { text, base: page.url.searchParams.getAll('base') } : undefined;
}

/** Asks before leaving the page, and carries the text through a sign-in as the URL parameter `yaml`. */
export function guardUnsaved(unsaved: () => string | undefined, kind?: string): void {
  if (fitsInUrl(kind)) keepOnSignIn(() => ({ yaml: unsaved() }));
  beforeNavigate(({ type, from, to, cancel }) => {
    if (
      unsaved() === undefined ||
      (to && (isPublicPage(to.url) || (from && documentAt(to.url) === documentAt(from.url))))
    )
      return;
    // Cancelling `leave` makes the browser ask. Other navigations need an answer at once, so no custom dialog works.
    if (type === 'leave' || !window.confirm('Leave this page and discard your changes?')) cancel();
  });
}
