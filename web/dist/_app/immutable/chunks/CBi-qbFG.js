var e=`  account: AC0123456789abcdef0123456789abcdef
  token: {secret: twilio}
  from: "+15550100"
`,t=`  server: smtp.example.com:587
  from: vigil@example.com
  user: vigil
  password: {secret: smtp}
`,n={Webhook:`webhook:
  url: https://example.com/hook
`,Slack:`slack:
  url: {secret: slack}
`,"Microsoft Teams":`teams:
  url: {secret: teams}
`,Discord:`discord:
  url: {secret: discord}
`,Mattermost:`mattermost:
  url: {secret: mattermost}
`,PagerDuty:`pagerduty:
  key: {secret: pagerduty}
`,Telegram:`telegram:
  token: {secret: telegram}
  chat: -1001234567890
`,"Email to a team":`email:\n${t}  to: [oncall@example.com]\n`,"Email for contacts":`# Without "to", it sends to each person's own address.\nemail:\n${t}`,"SMS and calls for contacts":`# Without "to", it uses each person's own number.\nsms:\n${e}voice:\n${e}`},r={"Notify a receiver":`match: [severity=~"high|critical"]
receiver: chat
`,"Page by a policy":`match: [severity=critical]
policy: night
`,"By team":`# The first matching route below takes the incident.
receiver: chat
routes:
  - match: [team=db]
    policy: db
`,"In office hours only":`receiver: chat
active: [office]
times:
  office: {zone: Europe/Berlin, days: [mon-fri], from: "09:00", to: "17:00"}
`};export{r as n,n as t};