title: Check
type: object
x-name: name
x-choice: Type
properties:
  name: {title: Name, type: string, examples: [Web shop]}
  sites: {title: Sites, type: array, items: {type: string, examples: [berlin]}, x-pick: sites, x-unset: All sites, x-advanced: true}
  quorum: {title: Sites that must agree, type: integer, examples: [1], x-unset: A majority, x-advanced: true}
  severity: {title: Severity, type: string, enum: [critical, high, medium, low, informational], default: high, x-advanced: true}
  keep_firing_for:
    title: Recovery period
    description: For how long it must be up to end its incident.
    type: string
    examples: [2m]
    x-unset: 3 probes, from 1m to 5m
    x-advanced: true
  flap_window: {title: Flap window, description: A relapse within this time continues the incident., type: string, default: 5m, x-advanced: true}
  labels:
    title: Labels of its incidents
    type: object
    propertyNames: {title: Label, examples: [team]}
    additionalProperties: {title: Value, type: string, examples: [shop]}
    x-advanced: true
oneOf:
  - title: HTTP
    $ref: "#/$defs/probe"
    required: [http]
    properties:
      http: {title: URL, type: string, examples: ["https://shop.example.com/health"], x-wide: true}
      contains: {title: Must contain, type: array, items: {type: string, examples: [Welcome]}, x-advanced: true}
      lacks: {title: Must not contain, type: array, items: {type: string, examples: [Error]}, x-advanced: true}
      status: {title: Status codes, type: array, items: {type: string, default: 2xx}, x-advanced: true}
      method: {title: Method, type: string, enum: [GET, HEAD, POST, PUT, PATCH, DELETE, OPTIONS], default: GET, x-advanced: true}
      follow_redirects: {title: Follow redirects, type: boolean, default: true, x-advanced: true}
      verify: {$ref: "#/$defs/verify"}
      body: {title: Body, type: string, format: text, x-advanced: true}
      headers:
        title: Headers
        type: object
        propertyNames: {title: Header, examples: [Accept]}
        additionalProperties: {title: Value, type: [string, object], x-secret: file}
        x-advanced: true
  - title: TCP port
    $ref: "#/$defs/probe"
    required: [tcp]
    properties:
      tcp: {title: Host and port, type: string, examples: ["db.example.com:5432"], x-wide: true}
  - title: Ping
    $ref: "#/$defs/probe"
    required: [ping]
    properties:
      ping: {title: Host, type: string, examples: [192.0.2.1], x-wide: true}
  - title: DNS
    $ref: "#/$defs/probe"
    required: [dns, server]
    properties:
      dns: {title: Domain, type: string, examples: [example.com]}
      server: {title: Name server, type: string, examples: [192.0.2.53]}
      record: {title: Record, type: string, enum: [A, AAAA, CAA, CNAME, MX, NS, PTR, SOA, SRV, TXT], default: A}
      expect: {title: Expected values, type: array, items: {type: string, examples: [192.0.2.1]}, x-advanced: true}
  - title: Certificate
    $ref: "#/$defs/probe"
    required: [certificate]
    properties:
      certificate: {title: Host, type: string, examples: ["shop.example.com:443"], x-wide: true}
      min_validity: {title: Must be valid for, type: string, default: 14d}
      interval: {title: Interval, type: string, default: 1h}
      verify: {$ref: "#/$defs/verify"}
  - title: Heartbeat of a job
    required: [heartbeat]
    properties:
      heartbeat: {title: Period or cron expression, description: How often the job calls. A period is like 1h., type: string, examples: ["0 2 * * *"]}
      time_zone: {title: Time zone of the expression, type: string, default: UTC, x-alias: zone, x-pick: zones}
      grace: {title: Grace time, description: How late a call may be., type: string, default: 5m}
      for: {title: Confirmation period, type: string, default: 0s, x-advanced: true}
$defs:
  verify: {title: Verify the certificate, type: boolean, default: true, x-advanced: true}
  probe:
    properties:
      interval: {title: Interval, type: string, default: 30s}
      timeout: {title: Timeout, type: string, default: 10s}
      # Members of an earlier release know only `confirm`.
      confirm: {title: Confirmation period, description: For how long a site must see it fail., type: string, default: 1m, x-alias: for}
