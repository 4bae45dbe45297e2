// Toasts, screen reader announcements and confirmation. The layout renders them with Feedback.svelte.
import { toApiError } from '#lib/api/index.ts';
import { sentence } from '#lib/format.ts';

interface Question {
  title: string;
  message: string;
  /** The label of the confirming button. */
  action: string;
  danger?: boolean;
}

class Feedback {
  toast = $state.raw<{ text: string; tone: 'good' | 'bad' }>();
  announcement = $state.raw<{ text: string }>();
  question = $state.raw<Question & { answer(confirmed: boolean): void }>();
}

export const feedback = new Feedback();

const ANNOUNCEMENT_MS = 5000;
let clearing: ReturnType<typeof setTimeout> | undefined;

/** The text is removed once it has been spoken: whoever reads the page later would take it for current. */
export function announce(text: string): void {
  feedback.announcement = { text };
  clearTimeout(clearing);
  clearing = setTimeout(() => (feedback.announcement = undefined), ANNOUNCEMENT_MS);
}

export function toast(text: string): void {
  feedback.toast = { text, tone: 'good' };
}

toast.error = (error: unknown): void => {
  const { message, hint } = toApiError(error);
  feedback.toast = { text: (hint ? [message, hint] : [message]).map(sentence).join(' '), tone: 'bad' };
};

export function confirm(question: Question): Promise<boolean> {
  feedback.question?.answer(false);
  return new Promise((resolve) => {
    feedback.question = {
      ...question,
      answer(confirmed) {
        feedback.question = undefined;
        resolve(confirmed);
      },
    };
  });
}
