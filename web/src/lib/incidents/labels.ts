// Incident labels and the matchers that silences and filters use on them.
import type { Incident } from './api';

const RULE_LABELS = ['alertname', 'rule', 'severity'];

/** The labels that come from events, such as the host. They tell incidents of one rule apart. */
export function eventLabels(incident: Incident): [string, string][] {
  return Object.entries(incident.labels).filter(([name]) => !RULE_LABELS.includes(name));
}

export function describeLabels(labels: [string, string][]): string {
  return labels.map(([name, value]) => `${name}=${value}`).join(', ');
}

/** What an incident is about: its event labels, and its hosts if it has several. */
export function describeSubject(incident: Incident): string {
  const hosts: [string, string][] = incident.hosts ? [['hosts', incident.hosts.join(',')]] : [];
  return describeLabels([...eventLabels(incident), ...hosts]);
}

/** The title with the event labels, for places that list incidents on one line. */
export function describeIncident(incident: Incident): string {
  const labels = describeSubject(incident);
  return labels ? `${incident.title} (${labels})` : incident.title;
}

export function matcher(name: string, value: string): string {
  return `${name}="${value.replace(/["\\]/g, '\\$&').replaceAll('\n', '\\n')}"`;
}

export const DURATIONS = [
  { value: '30m', label: '30 minutes', ms: 30 * 60_000 },
  { value: '2h', label: '2 hours', ms: 2 * 3_600_000 },
  { value: '8h', label: '8 hours', ms: 8 * 3_600_000 },
  { value: '1d', label: '1 day', ms: 86_400_000 },
  { value: '7d', label: '7 days', ms: 7 * 86_400_000 },
  { value: '30d', label: '30 days', ms: 30 * 86_400_000 },
];

/** Whether the rule of a resolved incident no longer raises it. Then nobody can reopen it. */
export function hasLostItsRule({ alert, reason }: Incident): boolean {
  return !alert && (reason === 'rule_changed' || reason === 'no_longer_watched');
}

/** The state, with the phase of an alert that does not simply fire, or the reason for an end that is no recovery. */
export function describeState({ state, phase, reason }: Incident): string {
  if (reason && reason !== 'recovered' && reason !== 'by_hand') return `${state}, ${reason.replaceAll('_', ' ')}`;
  return !phase || phase === 'firing' || phase === 'resolved' ? state : `${state}, ${phase}`;
}
