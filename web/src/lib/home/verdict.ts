// Sums up the home page in one line, which reports good news only when every part is known.
import { plural } from '#lib/format.ts';
import type { Tone } from '#lib/ui/index.ts';

/** What one request has found. */
export interface Finding {
  /** Undefined until it has been answered. */
  problems: number | undefined;
  /** The request has failed, or its answer says that it lacks something. */
  isIncomplete: boolean;
}

export function verdict(findings: Finding[]): { tone: Tone; text: string } {
  const problems = findings.reduce((sum, finding) => sum + (finding.problems ?? 0), 0);
  const isIncomplete = findings.some((finding) => finding.isIncomplete);
  if (problems > 0) {
    const text = `${plural(problems, 'thing needs', 'things need')} attention`;
    return { tone: 'bad', text: isIncomplete ? `${text}, and there may be more` : text };
  }
  if (isIncomplete) return { tone: 'warn', text: 'Some information is missing, so there may be problems' };
  if (findings.some((finding) => finding.problems === undefined)) return { tone: 'neutral', text: 'Checking…' };
  return { tone: 'good', text: 'Nothing needs your attention' };
}
