title: Fleet setting
type: object
x-name: name
x-parts: Add a section
required: [nodes]
properties:
  name: {title: Name, type: string, examples: [Shops]}
  sources:
    title: Sources
    type: object
    x-part: true
    propertyNames: {title: Source, examples: [firewall]}
    additionalProperties: {$ref: "#/$defs/source"}
  scrape:
    title: Scrape targets
    type: object
    x-part: true
    required: [scrape_configs]
    additionalProperties: true
    properties:
      scrape_configs: {title: Jobs, type: array, items: {$ref: "#/$defs/job"}}
  retention: {$ref: "#/$defs/retention", x-part: true}
  nodes:
    title: Where it applies
    type: [object, string]
    x-empty: all
    examples: [{names: [berlin]}]
    properties:
      names: {title: Nodes, type: array, items: {type: string}, x-pick: sites, x-unset: All nodes}
      roles: {title: Only with these roles, type: array, items: {type: string, enum: [full, restricted, edge]}, x-advanced: true}
      labels: {title: Only with these labels, $ref: "#/$defs/labels"}
  first: {title: Node that tries changes first, type: string, examples: [berlin], x-pick: sites, x-unset: Automatic, x-advanced: true}
  pipeline: {description: The stages that events pass.}
  formats: {description: Log formats for the sources of this document.}
$defs:
  labels:
    type: object
    propertyNames: {title: Label, examples: [env]}
    additionalProperties: {title: Value, type: string, examples: [prod]}
    x-advanced: true
  listen:
    title: Listen on
    description: These ports take no token, so use an address that only your senders can reach.
    type: array
    x-wide: true
  source:
    type: object
    x-choice: Type
    additionalProperties: true
    oneOf:
      - title: Log files
        required: [input, paths]
        properties:
          input: {const: file}
          paths: {title: Paths, description: A * matches any part of a name., type: array, items: {type: string, examples: [/var/log/app/*.log]}, x-wide: true}
          from_end: {title: Skip what the files already hold, type: boolean, default: false}
          format: {title: Format, type: string, examples: [json], x-unset: Detected, x-advanced: true}
          multiline: {title: Join lines, type: string, enum: [indent], x-labels: [Indented ones], x-unset: Never, x-advanced: true}
          encoding: {title: Encoding, type: string, default: utf-8, x-advanced: true}
      - title: Syslog
        required: [input, listen]
        properties:
          input: {const: syslog}
          listen: {$ref: "#/$defs/listen", items: {type: string, examples: ["udp://0.0.0.0:5514"]}}
      - title: Metrics of the machine
        required: [input, collect]
        properties:
          input: {const: host}
          collect:
            title: Collect
            description: A node collects more than metrics only if its own file allows that.
            type: array
            items: {type: string, enum: [metrics, processes, ports, connections, files, logins]}
          interval: {title: Interval, type: string, default: 15s, x-advanced: true}
      - title: GELF
        required: [input, listen]
        properties:
          input: {const: gelf}
          listen: {$ref: "#/$defs/listen", items: {type: string, examples: ["udp://0.0.0.0:12201"]}}
      - title: RELP (rsyslog)
        required: [input, listen]
        properties:
          input: {const: relp}
          listen: {$ref: "#/$defs/listen", items: {type: string, examples: ["tcp://0.0.0.0:2514"]}}
      - title: Fluent forward
        required: [input, listen]
        properties:
          input: {const: forward}
          listen: {$ref: "#/$defs/listen", items: {type: string, examples: ["tcp://0.0.0.0:24224"]}}
      - title: NetFlow and IPFIX
        required: [input, listen]
        properties:
          input: {const: netflow}
          listen: {$ref: "#/$defs/listen", items: {type: string, examples: ["udp://0.0.0.0:2055"]}}
      - title: Windows Event Forwarding
        required: [input, listen, tls_cert, tls_key, client_ca, subscriptions]
        properties:
          input: {const: wef}
          listen: {title: Listen on, type: array, items: {type: string, examples: ["tls://0.0.0.0:5986"]}, x-wide: true}
          tls_cert: {title: Certificate file, type: string, examples: [/etc/vigil/wef/node.pem]}
          tls_key: {title: Key file, type: string, examples: [/etc/vigil/wef/node.key]}
          client_ca: {title: Authority of the machines, type: string, examples: [/etc/vigil/wef/ca.pem]}
          subscriptions:
            title: Subscriptions
            type: object
            propertyNames: {title: Subscription, examples: [security]}
            additionalProperties:
              title: Subscription
              type: object
              additionalProperties: true
              examples: [{channels: [Security]}]
              properties:
                channels: {title: Channels, type: array, items: {type: string, examples: [Security]}, x-wide: true}
                xpath: {title: XPath, type: string, examples: ["*[System[Level=2]]"], x-unset: All events, x-advanced: true}
          from_end: {title: Skip what the machines already hold, type: boolean, default: false}
      - title: Lines on a socket
        required: [input, listen]
        properties:
          input: {const: socket}
          listen: {$ref: "#/$defs/listen", items: {type: string, examples: ["tcp://0.0.0.0:5170"]}}
  job:
    title: Job
    type: object
    required: [job_name, static_configs]
    additionalProperties: true
    properties:
      job_name: {title: Job name, description: Its metrics get this as the label job., type: string, examples: [node]}
      scrape_interval: {title: Interval, type: string, default: 1m}
      static_configs:
        title: Target groups
        type: array
        items:
          title: Target group
          type: object
          required: [targets]
          properties:
            targets: {title: Hosts and ports, type: array, items: {type: string, examples: ["db-1:9100"]}, x-wide: true}
            labels: {title: Labels, $ref: "#/$defs/labels"}
      scheme: {title: Protocol, type: string, enum: [http, https], x-labels: [HTTP, HTTPS], default: http, x-advanced: true}
      metrics_path: {title: Path, type: string, default: /metrics, x-advanced: true}
      scrape_timeout: {title: Timeout, type: string, default: 10s, x-advanced: true}
      honor_labels: {title: Prefer the target's own labels, type: boolean, default: false, x-advanced: true}
  class:
    type: object
    additionalProperties: true
    examples: [{age: 30d}]
    properties:
      age: {title: Keep for, type: string, examples: [30d], x-unset: No limit set here}
      size: {title: At most, type: string, examples: [200GiB], x-unset: No limit set here}
  retention:
    title: Retention
    description: Write times like 30d or 2y (6m is six minutes), and sizes before compression like 200GiB.
    type: object
    additionalProperties: true
    examples: [{logs: {age: 30d}}]
    properties:
      logs: {title: Logs, $ref: "#/$defs/class"}
      metrics: {title: Metrics, $ref: "#/$defs/class"}
      traces: {title: Traces, $ref: "#/$defs/class"}
      audit: {title: Audit log, $ref: "#/$defs/class", x-advanced: true}
      findings: {title: Findings, description: Incidents are computed from them. Keep them for at least 30 days., $ref: "#/$defs/class", x-advanced: true}
      free_disk: {title: Keep free on the disk, description: The oldest events are deleted early to free it., type: string, examples: [5%], x-advanced: true}
      keep:
        title: Keep some events longer
        type: array
        x-advanced: true
        items:
          title: Exception
          type: object
          required: [where, age]
          properties:
            where: {title: Events that match, type: string, examples: ["source:firewall"]}
            age: {title: Keep for, type: string, examples: [365d]}
            name: {title: Name, type: string}
