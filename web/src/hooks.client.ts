// Starts the guard of text, and turns unexpected errors during navigation into the message of the error page.
import { guardText } from '#lib/ui/text-guard.ts';
import type { ClientInit, HandleClientError } from '@sveltejs/kit/hooks';

export const init: ClientInit = guardText;

export const handleError: HandleClientError = ({ kind, error }) => {
  if (kind !== 'unknown') return;
  // After an upgrade the node no longer has the files that this tab would load.
  if (error instanceof Error && /imported module|module script|preload CSS/.test(error.message)) {
    return { message: 'Vigil was upgraded since this tab was opened, or the node cannot be reached. Reload the page.' };
  }
  console.error(error);
  if (error instanceof Error) return { message: error.message };
};
