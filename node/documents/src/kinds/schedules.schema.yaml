title: Schedule
type: object
x-name: name
required: [zone]
examples: [{zone: UTC, layers: [{start: "2026-01-05T09:00", people: [ana]}]}]
properties:
  name: {title: Name, type: string, examples: [Primary]}
  zone: {title: Time zone, type: string, examples: [Europe/Berlin], x-pick: zones, x-suggest: "{zone}"}
  layers:
    title: Rotations
    description: Where rotations overlap, the later one in this list is on call.
    type: array
    x-ordered: true
    x-initial: true
    items: {$ref: "#/$defs/layer"}
  expect_gaps: {title: Gaps are intended, description: The schedule is meant to cover only some hours., type: boolean, default: false}
  description: {title: Description, type: string, format: text, x-advanced: true}
  events: {description: Single or repeating shifts from a calendar.}
  overrides: {description: Exceptions that the calendar adds and removes.}
  removed: {description: People who have left.}
$defs:
  day: {type: string, enum: [mon, tue, wed, thu, fri, sat, sun]}
  layer:
    title: Rotation
    type: object
    required: [people, start]
    properties:
      people:
        title: People
        description: Several people can share a turn. Nobody is on call in an empty one.
        type: array
        x-ordered: true
        items: {title: Turn, type: array, items: {type: string}, x-pick: people, x-single: true}
      start: {title: First turn begins, type: string, format: local-date-time, examples: ["2026-01-05T09:00"], x-suggest: "{hour}"}
      rotation:
        title: Handover
        type: object
        required: [unit]
        x-initial: true
        properties:
          every: {title: Length of a turn, type: integer, default: 1}
          unit: {title: Unit, type: string, enum: [week, day, hour, month], x-labels: [Weeks, Days, Hours, Months]}
          advance: {title: Turns outside its hours, type: string, enum: [active, calendar], x-labels: [Do not count, Count], default: calendar, x-suggest: active}
      restrictions:
        title: Only at certain hours
        type: array
        x-advanced: true
        items:
          title: Period
          type: object
          required: [from, to]
          properties:
            days: {title: Days, description: None means every day., type: array, items: {$ref: "#/$defs/day"}}
            from: {title: From, type: string, examples: ["09:00"]}
            to: {title: To, type: string, examples: ["17:00"]}
            to_day: {title: Ends on, $ref: "#/$defs/day", x-unset: The same or next day}
      name: {title: Name of the rotation, type: string, x-advanced: true}
      until: {title: Ends, type: string, format: local-date-time, examples: ["2036-01-07T09:00"], x-advanced: true}
      anchor: {title: Count turns from, type: string, format: local-date-time, examples: ["2026-01-05T09:00"], x-advanced: true}
      zone: {title: Own time zone, type: string, examples: [Asia/Tokyo], x-pick: zones, x-advanced: true}
      level: {title: Rank, description: Rotations of one rank are on call together., type: integer, examples: [1], x-advanced: true}
