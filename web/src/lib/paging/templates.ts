// The texts from which new receivers and routes start, by label.

const twilio = '  account: AC0123456789abcdef0123456789abcdef\n  token: {secret: twilio}\n  from: "+15550100"\n';
const smtp = '  server: smtp.example.com:587\n  from: vigil@example.com\n  user: vigil\n  password: {secret: smtp}\n';

export const RECEIVERS = {
  Webhook: 'webhook:\n  url: https://example.com/hook\n',
  Slack: 'slack:\n  url: {secret: slack}\n',
  'Microsoft Teams': 'teams:\n  url: {secret: teams}\n',
  Discord: 'discord:\n  url: {secret: discord}\n',
  Mattermost: 'mattermost:\n  url: {secret: mattermost}\n',
  PagerDuty: 'pagerduty:\n  key: {secret: pagerduty}\n',
  Telegram: 'telegram:\n  token: {secret: telegram}\n  chat: -1001234567890\n',
  'Email to a team': `email:\n${smtp}  to: [oncall@example.com]\n`,
  'Email for contacts': `# Without "to", it sends to each person's own address.\nemail:\n${smtp}`,
  'SMS and calls for contacts': `# Without "to", it uses each person's own number.\nsms:\n${twilio}voice:\n${twilio}`,
};

export const ROUTES = {
  'Notify a receiver': 'match: [severity=~"high|critical"]\nreceiver: chat\n',
  'Page by a policy': 'match: [severity=critical]\npolicy: night\n',
  'By team':
    '# The first matching route below takes the incident.\nreceiver: chat\nroutes:\n  - match: [team=db]\n    policy: db\n',
  'In office hours only':
    'receiver: chat\nactive: [office]\ntimes:\n  office: {zone: Europe/Berlin, days: [mon-fri], from: "09:00", to: "17:00"}\n',
};
