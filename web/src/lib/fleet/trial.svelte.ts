// A request that tries an unsaved text.
import { api } from '#lib/api/index.ts';
import { action } from '#lib/api/resource.svelte.ts';

/** The result disappears when the request changes, so that nobody takes it for that of the text in the editor. */
export function trial<Result>(path: string, request: () => object) {
  let last = $state.raw<{ asked: string; result: Result }>();

  const send = action(async () => {
    const body = request();
    last = undefined;
    last = { asked: JSON.stringify(body), result: await api.post<Result>(path, body) };
  });

  return {
    send,
    onsubmit(event: SubmitEvent) {
      event.preventDefault();
      void send.run();
    },
    get result() {
      return last?.asked === JSON.stringify(request()) ? last.result : undefined;
    },
  };
}
