// Turns the node's raw incident history into timeline entries: delivery attempts are folded into one line per receiver.
import type { Moment } from './api';

export type Delivery = {
  receiver: string;
  /** The receiver that this one stands in for. */
  fallbackFor?: string;
  state: 'delivered' | 'accepted' | 'lost' | 'failed' | 'waiting';
  node: string;
  started: string;
  delivered?: string;
  failure?: Moment['failed'];
};

export type Entry = {
  at: string;
  title: string;
  mark?: 'bad' | 'good';
  text?: string;
  by?: string;
  until?: string;
  note?: string;
  grouped?: string[];
  deliveries?: Delivery[];
};

const TITLES: Record<string, string> = {
  acknowledged: 'Acknowledged',
  unacknowledged: 'Unacknowledged',
  resolved: 'Resolved',
  ended: 'Ended',
  reopened: 'Reopened',
  assigned: 'Assigned',
  action: 'Action',
  escalated: 'Escalated',
  noted: 'Comment',
  workflow: 'Workflow',
};
const MARKS: Record<string, Entry['mark']> = { resolved: 'good', ended: 'good', reopened: 'bad' };

/** Notifications that start within this time of each other share an entry. */
const SAME_ENTRY_MS = 60_000;

/** What the evidence is called: events for a rule on logs, and evaluations for an alert on metrics. */
const WORDS = {
  events: { began: 'at its first event', again: 'by new events', latest: 'Latest event' },
  alert: {
    began: 'when the alert became active',
    again: 'since the alert fired again',
    latest: 'Last report of the alert',
  },
};

export function buildTimeline(moments: Moment[], evidence: keyof typeof WORDS = 'events'): Entry[] {
  const words = WORDS[evidence];
  const entries: Entry[] = [];
  const deliveries = new Map<string, Delivery>();
  const grouped = new Set<string>();
  let resolved = false;

  function startDelivery(moment: Moment): Delivery {
    const { at, about, receiver } = moment;
    const joined = (moment.grouped ?? []).filter((id) => !grouped.has(id));
    joined.forEach((id) => grouped.add(id));
    if (joined.length) entries.push({ at, title: 'Grouped', grouped: joined });

    const fallbackFor = receiver && receiver !== about ? receiver : undefined;
    const delivery: Delivery = { receiver: about, fallbackFor, state: 'waiting', node: moment.by, started: at };
    const title = notificationTitle(moment);
    const last = entries.at(-1);
    if (last?.title === title && Date.parse(at) - Date.parse(last.at) < SAME_ENTRY_MS) last.deliveries?.push(delivery);
    else entries.push({ at, title, deliveries: [delivery] });
    return delivery;
  }

  for (const moment of moments) {
    const { at, what } = moment;
    if (what === 'telling' || what === 'told') {
      const key = `${moment.notice} ${moment.about}`;
      const known = deliveries.get(key);
      // Both sides of a partition may deliver the same notification.
      const isSecond = what === 'told' && known?.delivered !== undefined && known.node !== moment.by;
      const delivery = known && !isSecond ? known : startDelivery(moment);
      deliveries.set(key, delivery);
      if (delivery.delivered) continue;
      if (what === 'told')
        Object.assign(delivery, { state: outcome(moment), delivered: at, failure: moment.failed, node: moment.by });
      else if (moment.failed) Object.assign(delivery, { state: 'failed', failure: moment.failed, node: moment.by });
    } else if (what === 'began') {
      entries.push({ at, title: 'Detected', mark: 'bad', text: words.began });
    } else if (what === 'evidence') {
      entries.push(resolved ? { at, title: 'Reopened', mark: 'bad', text: words.again } : { at, title: words.latest });
    } else {
      if (what in MARKS) resolved = what !== 'reopened';
      entries.push(decisionEntry(moment));
    }
  }
  return entries;
}

function outcome({ failed, unconfirmed }: Moment): Delivery['state'] {
  if (failed) return 'lost';
  return unconfirmed ? 'accepted' : 'delivered';
}

function notificationTitle({ status, repeat }: Moment): string {
  if (status === 'resolved') return 'Resolution notification';
  return repeat ? 'Follow-up notification' : 'Notification';
}

function decisionEntry({ at, what, about, by, note }: Moment): Entry {
  const entry = { at, title: TITLES[what] ?? what, mark: MARKS[what], by, note };
  if (what === 'escalated') return { at, title: entry.title, text: `${about} (on ${[by, note].join(' ').trim()})` };
  if (what === 'ended' && about !== 'recovered') return { ...entry, mark: undefined, text: about };
  return what === 'acknowledged' ? { ...entry, until: about.replace('until ', '') } : { ...entry, text: about };
}
