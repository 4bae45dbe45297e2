title: Status page
description: Anybody can read an active status page without signing in.
type: object
x-name: title
required: [title, url, components]
properties:
  title: {title: Title, type: string, examples: [Acme status]}
  url:
    title: Public address
    description: Where your users reach the page. Links in mails and in the feed lead there.
    type: string
    examples: ["https://status.example.com"]
    x-suggest: "{origin}/status/{id}"
    x-wide: true
  components:
    title: Components
    description: The parts of your service, as your users know them.
    type: array
    x-ordered: true
    items:
      title: Component
      type: object
      required: [name]
      properties:
        name: {title: Name, type: string, examples: [Website]}
        checks: {title: Checks, description: "Without checks, only your announcements change its state.", type: array, items: {type: string}, x-pick: checks}
        description: {title: Description, type: string, x-advanced: true}
        group: {title: Listed under, type: string, examples: [Europe], x-advanced: true}
        formerly: {title: Earlier names, description: These keep its past announcements., type: array, items: {type: string}, x-advanced: true}
  description: {title: Description, type: string, format: text, x-advanced: true}
  timezone: {title: Time zone, type: string, default: UTC, x-alias: zone, x-pick: zones, x-advanced: true}
  mail: {title: Mail subscribers through, description: A receiver with an email channel lets visitors subscribe., type: string, x-pick: receivers, x-advanced: true}
