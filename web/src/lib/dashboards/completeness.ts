// The completeness of a page that shows several answers.
import type { Envelope } from '#lib/search/query.ts';

/** It is as complete, and as recent, as the worst of them. */
export function worstOf(all: Envelope[]): Envelope {
  const sites = all.flatMap(({ missing }) => missing);
  return {
    complete: all.every(({ complete }) => complete),
    missing: [...new Map(sites.map((site) => [`${site.kind === 'lost'} ${site.node}`, site])).values()],
    problems: [
      ...new Set(all.flatMap(({ partial_reason, problems }) => [partial_reason ?? [], problems ?? []].flat())),
    ],
    answeredAt: Math.min(...all.map(({ answeredAt }) => answeredAt)),
  };
}
