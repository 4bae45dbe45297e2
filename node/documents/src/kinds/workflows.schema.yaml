title: Workflow
type: object
x-name: name
x-envelope: policy
required: [name, workflow]
dependentRequired: {timezone: [schedule]}
properties:
  name: {title: Name, type: string, examples: [Checkout errors]}
  "on": {title: Runs when an incident is, type: string, enum: [opened, acknowledged, resolved], x-unset: Opened (unless scheduled)}
  conditions:
    title: Conditions
    description: All of them must hold. A threshold alone opens an incident of its own.
    type: array
    items: {$ref: "#/$defs/condition"}
  workflow: {title: Steps, type: array, x-ordered: true, items: {$ref: "#/$defs/step"}}
  schedule: {title: Run on a schedule instead, description: An interval such as 1h or a cron expression., type: string, examples: ["0 8 * * MON-FRI"], x-advanced: true}
  timezone: {title: Time zone, type: string, default: UTC, x-alias: zone, x-pick: zones, x-advanced: true}
  priority: {title: Priority, description: Higher ones go first., type: integer, default: 0, x-advanced: true}
  exclusive: {title: Skip workflows of lower priority, type: boolean, default: false, x-advanced: true}
  severity: {title: Severity of its own incidents, type: string, enum: [critical, high, medium, low, informational], default: high, x-advanced: true}
  for: {title: Confirmation period, type: string, default: 0s, x-advanced: true}
  keep_firing_for: {title: Recovery period, type: string, default: 0s, x-advanced: true}
  flap_window: {title: Flap window, type: string, default: 0s, x-advanced: true}
  description: {title: Description, type: string, format: text, x-advanced: true}
x-templates:
  - title: Watch a metric and escalate
    text: |
      name: Checkout errors
      conditions:
        - {type: metric_threshold, metric: checkout_errors, threshold: 50, window: 5m}
      workflow:
        - notify: {to: null}
        - notify: {to: null}
          escalate_after: 20m
  - title: Open and close a ticket
    text: |
      name: Tickets for serious incidents
      conditions:
        - severity:in(high, critical)
      workflow:
        - ticket:
            type: github
            project: acme/operations
            token: null
        - wait: resolved
        - update_ticket: {comment: The incident is over., state: closed}
  - title: Ask, then block an address
    text: |
      name: Password guessing
      conditions:
        - src_ip:*
      workflow:
        - query: src_ip:={{ labels.src_ip }} | stats by (user) count()
        - ask: Block {{ labels.src_ip }} for an hour?
        - action: {verb: block, target: "{{ labels.src_ip }}", for: 1h, level: simulate}
  - title: Run on a schedule
    text: |
      name: Errors of the last day
      schedule: 0 8 * * MON-FRI
      workflow:
        - query: _time:1d level:error | stats by (service) count()
        - notify: {to: null, text: "{{ steps.query.text }}"}
$defs:
  receivers: {title: Receivers, type: array, items: {type: string}, x-pick: receivers, x-single: true}
  condition:
    title: Condition
    type: object
    x-main: query
    x-choice: Type
    oneOf:
      - title: Filter on the incident
        required: [query]
        properties:
          query: {title: Filter, type: string, examples: ["severity:in(high, critical)"]}
          type: {const: vql}
      - title: Threshold of a metric
        required: [type, metric, threshold]
        properties:
          type: {const: metric_threshold}
          metric: {title: Metric or saved search, type: string, examples: [checkout_errors]}
          operator: {title: Is, type: string, enum: [">", ">=", "<", "<="], x-labels: [Above, At least, Below, At most], default: ">"}
          threshold: {title: Threshold, type: number, examples: [50]}
          window: {title: Window, type: string, default: 5m}
          aggregate: {title: Function, type: string, enum: [avg, min, max, sum, last, increase, rate], x-unset: Automatic}
  step:
    title: Step
    type: object
    x-choice: Does
    properties:
      # Members of an earlier release know only `escalate_after`.
      escalate_after: {title: Only if unattended after, type: string, examples: [20m], x-alias: if_unattended_after, x-advanced: true}
      if: {title: Only if, type: string, examples: ["severity:critical"], x-advanced: true}
      on_failure: {title: If it fails, type: string, enum: [stop, continue], x-unset: Stop unless it notifies, x-advanced: true}
      id: {title: Step ID, description: Later steps name its results by it., type: string, x-advanced: true}
      retries: {title: Retries, type: integer, examples: [3], x-advanced: true}
      timeout: {title: Timeout, type: string, examples: [15s], x-advanced: true}
    oneOf:
      - {title: Notify, required: [notify], properties: {notify: {$ref: "#/$defs/notify"}}}
      - {title: Page by a policy, required: [escalate], properties: {escalate: {$ref: "#/$defs/escalate"}}}
      - {title: Open a ticket, required: [ticket], properties: {ticket: {$ref: "#/$defs/ticket"}}}
      - {title: Update the ticket, required: [update_ticket], properties: {update_ticket: {$ref: "#/$defs/update_ticket"}}}
      - {title: Call a webhook, required: [webhook], properties: {webhook: {$ref: "#/$defs/webhook"}}}
      - {title: Search, required: [query], properties: {query: {$ref: "#/$defs/query"}}}
      - {title: Ask a person, required: [ask], properties: {ask: {$ref: "#/$defs/ask"}}}
      - {title: Request an action, required: [action], properties: {action: {$ref: "#/$defs/action"}}}
      - {title: Wait, required: [wait], properties: {wait: {$ref: "#/$defs/wait"}}}
      - {title: Send the weekly report, required: [report], properties: {report: {$ref: "#/$defs/report"}}}
      - {title: Run a fire drill, required: [drill], properties: {drill: {$ref: "#/$defs/drill"}}}
  notify:
    type: object
    x-main: to
    required: [to]
    properties:
      to: {$ref: "#/$defs/receivers"}
      title: {title: Title, type: string, x-unset: That of the incident}
      text: {title: Text, type: string, format: text, x-unset: The usual message}
  escalate:
    type: object
    x-main: policy
    required: [policy]
    properties:
      policy: {title: Escalation policy, type: string, x-pick: policies}
  ticket:
    type: object
    x-choice: Tracker
    additionalProperties: true
    oneOf:
      - title: GitHub
        $ref: "#/$defs/tracker"
        required: [type, project, token]
        properties:
          type: {const: github}
          url: {title: Server, type: string, default: "https://api.github.com"}
      - title: GitLab
        $ref: "#/$defs/tracker"
        required: [type, project, token]
        properties:
          type: {const: gitlab}
          url: {title: Server, type: string, default: "https://gitlab.com"}
      - title: Jira
        $ref: "#/$defs/tracker"
        required: [type, url, project, token]
        properties:
          type: {const: jira}
          url: {title: Server, type: string, examples: ["https://acme.atlassian.net"]}
          project: {title: Project, type: string, examples: [OPS]}
          user: {title: User, description: Jira Cloud needs it., type: string, examples: [vigil@example.com]}
          issue_type: {title: Issue type, type: string, default: Task}
  tracker:
    properties:
      project: {title: Project, type: string, examples: [acme/operations]}
      token: {title: Token, type: object, x-secret: file}
      title: {title: Title, type: string, x-unset: That of the incident}
      labels: {title: Labels of the ticket, type: array, items: {type: string}}
      text: {title: Text, type: string, format: text, x-unset: The incident's labels and the results of earlier searches}
  update_ticket:
    type: object
    x-main: comment
    additionalProperties: true
    examples: [{state: closed}]
    properties:
      comment: {title: Comment, type: string}
      state: {title: New state, description: "Write open, closed or a status of Jira.", type: string, examples: [closed]}
  webhook:
    type: object
    x-main: url
    required: [url]
    properties:
      url: {title: URL, type: [string, object], examples: ["https://example.com/hook"], x-secret: file}
      method: {title: Method, type: string, enum: [POST, PUT, PATCH, GET, DELETE], default: POST}
      token: {title: Bearer token, type: object, x-secret: file}
      headers:
        title: Headers
        type: object
        propertyNames: {title: Header, examples: [X-Team]}
        additionalProperties: {title: Value, type: [string, object], x-secret: file}
      body: {description: By default the incident and the results as JSON.}
  query:
    type: object
    x-main: vql
    required: [vql]
    properties:
      vql: {title: Query, type: string, format: text, examples: ["level:error | stats count()"]}
      window: {title: Window, type: string, default: 1h}
      limit: {title: Rows, type: integer, default: 20}
  ask:
    type: object
    x-main: question
    required: [question]
    properties:
      question: {title: Question, type: string, examples: ["Restart the service?"], x-wide: true}
      notify: {$ref: "#/$defs/receivers"}
      choices: {title: Answers, type: array, items: {type: string}, examples: [[now, later]], x-unset: yes and no}
  action:
    type: object
    x-main: verb
    required: [verb]
    examples: [{verb: block, target: 192.0.2.1}]
    properties:
      verb: {title: Action, type: string, examples: [block]}
      target: {title: Target, type: string, examples: ["{{ labels.src_ip }}"]}
      for: {title: Undo after, type: string, examples: [1h]}
      level: {title: Mode, type: string, x-alias: mode, enum: [simulate, approve, automatic], x-labels: [Only simulate, A person approves, Automatic], default: approve}
      sites: {title: Sites, type: array, items: {type: string}, x-pick: sites, x-unset: Where the event arrived}
      node: {description: The node on whose host it runs.}
      arguments: {description: Further arguments of the action.}
  wait:
    type: object
    x-main: for
    required: [for]
    properties:
      for: {title: Wait for, description: "Write a duration, acknowledged or resolved.", type: string, examples: [10m]}
  report:
    type: object
    x-main: to
    required: [to]
    properties:
      to: {$ref: "#/$defs/receivers"}
  drill:
    type: object
    x-main: for
    properties:
      for: {title: Duration, type: string, default: 15m}
      labels:
        title: Labels of the drill
        type: object
        propertyNames: {title: Label, examples: [team]}
        additionalProperties: {title: Value, type: string, examples: [shop]}
