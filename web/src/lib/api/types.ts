// The bodies of the HTTP API. Generated from the Rust types by `cargo xtask golden vigil-api`; do not edit.

export type AcceptRequest = {
  invitation: string;
  password: string;
};

/** Response of `POST /v1/auth/accept`. */
export type AcceptedInvitation = {
  /** The name to sign in with. */
  name: string;
  /** The user's id. */
  user: string;
};

/** All personal data stored about a user. */
export type Account = {
  /** Creation time, RFC 3339. */
  created: string;
  /** Data by topic. Null for secrets and for data that this node cannot read. */
  data: Record<string, unknown>;
  /** The e-mail address. */
  email: string;
  /** The full name. */
  full_name: string;
  /** The user's own role. */
  grant: Grant | null;
  /** Groups to which an administrator added the user. */
  groups: string[];
  /** Random id that identifies the user in logs. */
  id: string;
  /** The login name. Empty after erasure, like `full_name`, `email` and `provider`. */
  name: string;
  /** `local`, or the company's identity provider. */
  provider: string;
  state: UserState;
  /** Only in the response to a change that may have reached another person than was meant, or keeps pages from arriving. */
  warning?: string;
  /** The shared documents that name the user. Only in a privacy report or an erasure. */
  warnings?: string[];
};

/** `POST /v1/subscriptions/{name}/ack` */
export type AcknowledgeRequest = {
  /** The id that came with the batch. */
  batch: string;
  /** Acknowledges only this many of its first events. The others are delivered again. */
  count?: number | null;
};

/** A durable acknowledgement. */
export type Acknowledged = {
  /** Number of events. */
  acknowledged: number;
};

export type ActionDecisionKind = "approve" | "deny" | "revert";

/** Request of `POST /v1/actions/{id}`. */
export type ActionDecisionRequest = {
  /** The name of the person, unless a user is signed in. */
  by?: string | null;
  decision: ActionDecisionKind;
  /** Why the action is denied or reverted. */
  reason?: string;
  /** Required for `approve`. */
  signature?: PlanSignature | null;
};

/** How far an action may go. The lower of the request's level and the host's applies. */
export type ActionLevel = "off" | "observe" | "simulate" | "approve" | "automatic";

/** Response of `GET /v1/actions`. */
export type ActionList = {
  actions: ActionView[];
  /** Whether more actions match than the limit allowed. */
  more: boolean;
  stop: ActionStop;
};

/** What one executor would do for a request. An approval covers every field. */
export type ActionPlan = {
  /** How many people must approve, unless the action runs automatically. */
  approvals_required: number;
  /** The people whose approval counts. */
  approvers: string[];
  /** The changes to the host, as sentences. */
  effects: string[];
  /** The random id of the executor's journal, which makes an approval worthless anywhere else. */
  executor: string;
  /** When the plan and its approvals expire, in milliseconds since 1970. */
  expires_ms: number;
  /** The same moment on the executor's own clock, which cannot be set back. */
  expires_tick: number;
  /** The name of the host. */
  host: string;
  /** The level that applies. */
  level: ActionLevel;
  /** The request, with its duration and the identity of its target filled in. */
  request: PlannedRequest;
  risk: ActionRisk;
  /** What can go wrong, as a sentence. */
  warning: string;
};

/** What an action would do. */
export type ActionPreview = {
  /** What could not be checked because the host has no executor; otherwise empty. */
  caveat: string;
  plan: ActionPlan;
};

/** An action to plan or to queue. */
export type ActionRequest = {
  /** The ids of actions that must succeed first. */
  after?: string[];
  /** The arguments of the program, for `run`. */
  arguments?: string[];
  /** The name of the person, unless a user is signed in. */
  by?: string | null;
  /** How long the effect lasts, such as `1h`; by default, what the executor's file says. */
  duration?: string | null;
  /** If one action of a group fails, the others are reverted. By default, the group of the first action in `after`. */
  group?: string;
  /** The id of the incident in whose timeline it appears. */
  incident?: string;
  /** `observe`, `simulate`, `approve` or `automatic` (the default). The host's level applies if it is lower. */
  level?: string | null;
  /** The member on whose host it runs; this node by default. */
  node?: string | null;
  /** Actions with a higher priority start first. */
  priority?: number;
  reason?: string;
  /** How often a failed attempt is repeated. */
  retries?: number;
  /** The address, domain, path, user, service, process or program. */
  target?: string;
  /** `block`, `block_domain`, `quarantine`, `disable_user`, `restart`, `kill`, `run` or `isolate`. */
  verb?: string;
};

/** Request of `POST /v1/actions`. */
export type ActionRequests = {
  /** 1 to 1,000 actions. */
  actions: ActionRequest[];
};

/** How much harm an action does if it is a mistake. */
export type ActionRisk = "low" | "medium" | "high";

/** How far an action has come. `active`: In force, and verified. `done`: An irreversible action has succeeded. `reverting`: The effect may still be there. `expired`: Lifted at the end of its duration. `refused`: The executor's file or a guard rail forbids it. `superseded`: Another policy asked for something less intrusive. `timed_out`: It was not approved or started in time. `unknown`: The executor cannot say whether it took effect. */
export type ActionState = "queued" | "awaiting_approval" | "running" | "active" | "done" | "observed" | "simulated" | "reverting" | "reverted" | "expired" | "denied" | "refused" | "superseded" | "failed" | "cancelled" | "timed_out" | "unknown";

/** Whether all actions are stopped. */
export type ActionStop = {
  /** The members that have confirmed the stop. */
  confirmed: string[];
  /** The members that have not, and may still act. */
  not_reached: string[];
  /** When they were stopped; null if they are not. */
  since: string | null;
};

/** An action, as its node has last reported it. */
export type ActionView = {
  /** The people whose signatures the executor has verified. */
  approved_by: string[];
  /** The person or policy that asked for it. */
  by: string;
  /** Why it has this state, or a program's output. */
  detail: string;
  /** Every decision and change of state, in order. */
  history: TimelineEntryStatus[];
  id: string;
  /** The id of its incident; may be empty. */
  incident: string;
  /** While it awaits approval: the public keys of each approver. */
  keys: Record<string, string[]>;
  /** The name of the member on whose host it runs. */
  node: string;
  /** An `ActionPlan` as JSON text. An approval signs the SHA-256 hash of exactly this text. */
  plan: string | null;
  /** If false, the state may be out of date. */
  reachable: boolean;
  reason: string;
  /** When it was requested. */
  requested: string;
  state: ActionState;
  /** Such as `block 203.0.113.9 for 1h`. */
  summary: string;
  /** Whether its node has yet to answer the request or the latest decision. */
  unanswered: boolean;
  /** When an active action ends, or the time for approvals does. */
  until: string | null;
};

/** What one address, user or host of a security incident did. */
export type Activity = {
  after: Claim[];
  /** Its events before the incident, by pattern. */
  before: Claim[];
  during: Claim[];
  /** Other incidents whose labels name it, latest first. */
  incidents: Claim[];
  kind: ActivityKind;
  name: string;
  /** The services, hosts, sites and flows in which it appears. */
  places: Claim[];
  /** A sign-in that succeeded after several had failed. It is also in the summary. */
  sign_in: Claim | null;
};

/** What a security incident can be about. */
export type ActivityKind = "address" | "user" | "host" | "indicator";

/** Where an alert is in its lifecycle. `unknown`: This node lacks the data to tell whether it goes on. `recovering`: Its condition is clear, but not yet for long enough. `flapping`: Its condition has come back, and has not been steady since. `resolved`: Its condition is clear, but a person has reopened the incident. */
export type AlertPhase = "firing" | "unknown" | "recovering" | "flapping" | "resolved";

/** The windows that led to an anomaly, oldest first. */
export type AnomalyChart = {
  /** What the numbers are, such as `count`. */
  measure: string;
  /** The length of a window in milliseconds. */
  window_ms: number;
  windows: AnomalyWindow[];
};

/** One window of a rule about anomalies or outliers. */
export type AnomalyWindow = {
  /** Whether it belongs to the incident. */
  anomaly: boolean;
  /** Null if it was not judged. */
  expected: number | null;
  /** Its start, RFC 3339. */
  from: string;
  /** Null if its events give no number. */
  seen: number | null;
};

/** `GET /v1/archive` */
export type Archive = {
  /** Their total size in bytes. */
  bytes: number;
  /** Number of objects that this process found not to match their listing. */
  damaged: number;
  /** Present if new objects are encrypted. */
  encryption?: ArchiveEncryption;
  /** Number of events in them. */
  events: number;
  /** Number of failed cold storage operations of this process. */
  failures: number;
  /** Bytes downloaded by this process. */
  fetched: number;
  /** All objects, if `objects=true`. */
  list?: ArchivedObject[];
  /** What the operator should know although cold storage works. */
  notes?: string[];
  /** Number of objects from all nodes. */
  objects: number;
  /** Why uploads are currently not happening; empty if there is no problem. */
  problem: string;
  /** The setting `archive.to`; empty if this node has no cold storage. */
  to: string;
  /** The first 10,000 objects in an offline storage class for which an erasure or a recovery waits. */
  to_restore?: string[];
  /** Bytes uploaded since the process started. */
  uploaded: number;
};

/** The encryption of cold storage. */
export type ArchiveEncryption = {
  /** The id of the archive key for new objects; absent if the next upload makes a new key. */
  key_id?: string;
  /** Number of listed objects that lie unencrypted in this node's store; absent until they are counted. */
  plain_objects?: number;
  /** The public half of the recovery key for new objects, in hexadecimal. */
  recovery_key: string;
};

/** One object: the bodies of one class from consecutive blocks. */
export type ArchivedObject = {
  /** Size in bytes. */
  bytes: number;
  class: string;
  /** Number of its events that were erased. */
  erased: number;
  /** Number of events. */
  events: number;
  /** The earliest event time, RFC 3339. */
  from: string;
  /** Object path below `archive.to`. */
  name: string;
  /** The node whose log it belongs to. */
  node: string;
  /** The latest event time, RFC 3339. */
  to: string;
};

/** The state of the log that was queried. */
export type AsOf = {
  arrival: number;
  frontier: string;
  /** A complete result holds every event sealed up to this time. */
  time: string;
};

/** `POST /v1/assistant/ask` */
export type AskRequest = {
  /** As in `/v1/query`. Defaults to the time that the question names, or else one hour before `to`. */
  from?: string | null;
  /** Send nothing, and return `previews`. */
  preview?: boolean;
  question: string;
  /** Defaults to now. */
  to?: string | null;
  /** The time zone of clock times in the question. */
  utc_offset_minutes?: number;
};

/** A host, user or service. */
export type Asset = {
  /** Addresses, networks and other names. */
  aliases: string[];
  criticality: AssetCriticality | null;
  kind: AssetKind;
  /** The label or field that names it, if it was found for an incident. */
  matched_by?: string;
  /** With the kind, it identifies the asset. Case does not matter. */
  name: string;
  /** A user, group, schedule or receiver; may be empty. */
  owner: string;
  /** Whether this node has a user, group, schedule or receiver of the owner's name. */
  owner_known: boolean;
  tags: string[];
};

/** How much depends on an asset. */
export type AssetCriticality = "low" | "medium" | "high" | "critical";

/** Request of `POST /v1/assets`. A field that is absent stays as it is, and an empty one is cleared. */
export type AssetEdit = {
  /** Replaces all aliases. */
  aliases?: string[] | null;
  /** Refuse the request if the asset exists. */
  create?: boolean;
  /** `low`, `medium`, `high` or `critical`. */
  criticality?: string | null;
  /** `host`, `service` or `user`. */
  kind: string;
  name: string;
  owner?: string | null;
  /** Replaces all tags. */
  tags?: string[] | null;
};

/** What is wrong with a line of a file. */
export type AssetFileError = {
  line: number;
  message: string;
};

/** Response of `POST /v1/assets/import`. */
export type AssetImport = {
  added: number;
  changed: number;
  /** The number of all errors. */
  error_count: number;
  /** The first 100 errors. */
  errors: AssetFileError[];
  /** Up to ten examples of each kind of change, such as `add host db1`. */
  examples: string[];
  /** False after a dry run, and if there are errors. */
  imported: boolean;
  removed: number;
  unchanged: number;
  /** What was assumed or left out. */
  warnings: string[];
};

/** What an asset is. */
export type AssetKind = "host" | "service" | "user";

/** Response of `GET /v1/assets`. */
export type AssetList = {
  assets: Asset[];
  /** False while this node cannot read a part of the inventory. */
  complete: boolean;
  /** The number of assets that match, whatever the offset and the limit. */
  matching: number;
  /** The number of all assets. */
  total: number;
};

/** What a language model made of an explanation or a question. */
export type AssistantAnswer = {
  /** Null if no model was asked. */
  answer: ModelAnswer | null;
  /** False if data that exists could not be read. */
  complete: boolean;
  model: string;
  /** What was left out or could not be read, one sentence each. */
  notes: string[];
  /** The requests that would be sent, for a preview. */
  previews: ModelPreview[];
  /** The queries that were run for a question. */
  queries: AssistantQuery[];
  /** The cost; 0 if an earlier response was reused. */
  tokens: number;
};

/** A query behind an answer. */
export type AssistantQuery = {
  /** Whether the model chose it. */
  by_model: boolean;
  /** Why it failed. */
  error: string | null;
  /** The first sentences of its result, which Vigil wrote without a model. */
  findings: string[];
  from: string;
  /** The page that shows its result, relative to the root of the web interface. */
  link: string | null;
  /** Whether more rows exist. */
  more: boolean;
  query: string;
  /** The number of rows that were read. */
  rows: number;
  to: string;
  /** The name of an MCP tool. */
  tool: string;
};

/** `GET /v1/assistant` */
export type AssistantStatus = {
  model: string;
  /** Null unless an operator has enabled a model. */
  provider: string | null;
  /** How long one request to the model may take. A question needs two. */
  timeout_s: number;
  tokens_per_day: number;
  /** Tokens that this node has used since midnight UTC. */
  tokens_today: number;
};

/** What a browser needs to know before it signs in. */
export type AuthState = {
  /** Whether the caller needs no credentials. */
  anonymous_access: boolean;
  has_tokens: boolean;
  has_users: boolean;
  /** The node's name. */
  node: string;
  /** The value of `web.public_url`. */
  public_url: string | null;
  /** The fingerprint of the node's certificate, if the node generated it. */
  tls_fingerprint: string | null;
};

export type AuthenticatorResponse = {
  authenticatorData?: string;
  clientDataJSON?: string;
  publicKey?: string;
  publicKeyAlgorithm?: number;
  signature?: string;
};

/** The holders of the events that one member took in. */
export type AuthorPlacement = {
  holders: HolderStatus[];
  /** When the loss of some of its events was last accepted, RFC 3339. The holders' states leave those out. */
  loss_accepted_at?: string;
  name: string;
  /** Whether it is no longer a member. */
  removed: boolean;
  /** Why its events have fewer copies than the rule asks for, other than that they are still being copied. */
  shortfall: string | null;
};

/** An incident that a window rule would have opened. */
export type BacktestIncident = {
  /** What the rule counted. */
  count: number;
  /** Its start, RFC 3339. */
  from: string;
  /** The values of the fields by which the rule groups. */
  group: Record<string, string>;
  /** Its end, RFC 3339. */
  to: string;
};

export type BacktestRequest = {
  /** Start of the time range; defaults to `-7d`. */
  from?: string | null;
  /** Number of matching events to return, shared by all rules; defaults to 5. */
  limit?: number | null;
  /** Rules in YAML, in Sigma or Vigil format; at most 16. */
  text: string;
};

/** What one rule would have found. */
export type BacktestResult = {
  /** False if there may be more. */
  complete: boolean;
  /** Number of matching events. */
  events: number;
  /** The start of the time range. */
  from: string;
  /** The incidents that it would have opened, oldest first; only for a window rule. */
  incidents?: BacktestIncident[];
  /** VQL that searches for the events of the rule. */
  query?: string;
  /** The newest matching events. */
  rows: unknown[];
  /** The id of the rule. */
  rule: string;
};

export type BacktestResults = {
  /** One result for each rule that matches on events. */
  results: BacktestResult[];
};

/** A completed and verified backup. */
export type BackupDone = {
  /** Number of events that are only in cold storage and therefore not in the backup. */
  archived: number;
  /** Their total size in bytes. */
  bytes: number;
  /** Lower bound on the number of events of all classes. */
  events: number;
  /** Number of files. */
  files: number;
  /** Whether it includes the node's secret key. */
  identity: boolean;
  /** An older backup that was not removed, because no kept one has the node's secret key. */
  kept_for_identity?: string;
  /** Number of events that are neither in the backup nor in cold storage, because only other members hold them. */
  lacking: number;
  /** Bytes that no earlier backup there contained. */
  new_bytes: number;
  /** The backup's directory. */
  path: string;
  /** Why the backup may not survive a failure of the node's disk. */
  remark?: string;
  /** Older backups that were removed because of `keep`. */
  removed: string[];
  /** Duration in milliseconds. */
  took_ms: number;
  /** Why the copied data may be damaged, or why an earlier backup that may hold the last copy of events was kept. */
  warning?: string;
};

/** Events of one member that a set of backups lacks. */
export type BackupGap = {
  /** The number of events in the affected blocks, of which the set may have some. Null if unknown. */
  events: number | null;
  /** The name of the member that accepted them. */
  name: string;
  /** What is lacking, in words. */
  reason: string;
};

/** `GET /v1/backup`. */
export type BackupProgress = {
  /** Total bytes. */
  bytes: number;
  /** Bytes completed so far. */
  bytes_done: number;
  /** All erasure requests known to this node. A backup made before a request was completed here still contains its events. */
  erasures: KnownErasure[];
  /** Total number of files. */
  files: number;
  /** Files completed so far. */
  files_done: number;
  /** Whether a backup is running. */
  running: boolean;
};

/** `POST /v1/backup`. */
export type BackupRequest = {
  /** Number of this node's newest backups to keep there; defaults to all. */
  keep?: number | null;
  /** Absolute path on the node's machine, outside its data directory; the backup becomes a subdirectory. */
  path: string;
  /** Include the node's secret key and its certificate's key. */
  with_identity?: boolean;
};

/** The state of scheduled backups. */
export type BackupSchedule = {
  /** `backup.every`, in seconds. */
  every_s: number;
  /** Failed attempts since the process started. */
  failures: number;
  /** `backup.keep` */
  keep: number;
  /** When the newest backup there began, RFC 3339; absent before the first. */
  last?: string;
  /** When the next attempt is due, RFC 3339. */
  next: string;
  /** Why the newest backup may not survive a failure of the node's disk. */
  remark?: string;
  /** `backup.to` */
  to: string;
};

/** One backup of each member, judged together. */
export type BackupSet = {
  /** The time of the oldest backup, RFC 3339. Null if no backup counts. */
  as_of: string | null;
  /** All members, by name. */
  members: MemberBackup[];
  /** What the set lacks. */
  missing: BackupGap[];
  /** Whether a backup leaves out events because they are in cold storage. */
  needs_archive: boolean;
  /** Whether every unexpired event that any member had sealed by `as_of` is in one of the backups or in cold storage. */
  whole: boolean;
};

/** A calendar feed. */
export type CalendarFeed = {
  person: string;
  /** It needs no sign-in, and shows only this person's shifts. */
  url: string;
};

/** Names the person of a calendar feed. */
export type CalendarFeedRequest = {
  /** The default is the signed-in user. */
  person?: string | null;
};

/** The result of revoking calendar feeds. */
export type CalendarFeedsRevoked = {
  revoked: number;
};

/** What changed between a baseline and a time range, and where it probably started. */
export type CauseAnalysis = {
  /** What the addresses, users and hosts of a security incident did. Empty unless the verdict is `activity`. */
  activity: Activity[];
  /** The time that counts as normal. */
  baseline: ExplainedPeriod;
  /** A sentence for each kind of data that was sampled, incomplete, absent or outside the caller's scope. */
  caveats: string[];
  /** The way from the cause to the symptom. Empty unless the verdict is `cause`. */
  chain: ChainStep[];
  /** False if data that exists could not be read. A sample counts as complete. */
  complete: boolean;
  /** The id of the incident that was explained. */
  incident: string | null;
  /** Changes that belong to no suspect, strongest first. */
  other_findings: ExplainFinding[];
  /** The filter for the events that were taken as the symptom. */
  query: string | null;
  /** The time that was examined. */
  range: ExplainedPeriod;
  /** What was checked and does not explain it. */
  ruled_out: RuledOut[];
  /** Earlier incidents, most similar first. */
  similar: SimilarIncident[];
  /** About five sentences. */
  summary: Claim[];
  /** Best first. With the verdict `unclear` they are only leads, and with `nothing` or `activity` there are none. */
  suspects: Suspect[];
  verdict: ExplainVerdict;
};

export type CertificateLogin = {
  /** Set session cookies instead of returning the secret. */
  cookie?: boolean;
};

/** The files against which client certificates are checked. */
export type CertificateSettings = {
  ca: string;
  crl: string | null;
};

/** A certificate that a listener presents. */
export type CertificateStatus = {
  /** The earliest expiry in its chain, in Unix seconds. */
  expires_s: number;
  /** The file from which it was loaded. */
  file: string;
  /** `http` for the node's own, or `source:NAME`. */
  listener: string;
};

/** A service, host or dependency on the way from a cause to its symptom. */
export type ChainStep = {
  /** How it is connected to the next step, such as `is called by`. The last step has none. */
  connection: string | null;
  /** The page that shows the data, relative to the root of the web interface. */
  link: string | null;
  name: string;
  /** What happened to it, in a few words, such as `does not answer`. */
  state: string;
};

/** Response of `GET /v1/checks`. */
export type CheckList = {
  /** By id. */
  checks: CheckStatus[];
  /** When the history begins. */
  from: string;
  /** Whether that node has `checks.allow` or delegates `checks`. Otherwise it only takes the calls of heartbeats. */
  probes: boolean;
  /** The site of the node that answers. */
  site: string;
  to: string;
  /** What this answer lacks. */
  warnings: string[];
};

/** A time for which a check was down. */
export type CheckOutage = {
  from: string;
  seconds: number;
  /** Null while it lasts. */
  to: string | null;
};

/** What one site sees of a check. */
export type CheckSite = {
  reason: string;
  since: string | null;
  site: string;
  state: CheckState;
};

/** The state of a check, as a whole or at one site. `failing`: It fails, and that has yet to be confirmed. `degraded`: Many of its probes fail, but never for long. `down`: Enough sites have confirmed a failure. `unreachable`: It fails from a site, but too few other sites agree or can be heard. `pending`: There is no result yet. `silent`: The site is stopped or cut off. `unable`: The check cannot run, which says nothing about its target. `paused`: Its document is not active. */
export type CheckState = "up" | "failing" | "degraded" | "down" | "unreachable" | "pending" | "silent" | "unable" | "paused";

/** A check or heartbeat. */
export type CheckStatus = {
  /** The share of the observed time for which it was up, from 0 to 1; null if it was never observed. */
  availability: number | null;
  /** The same for each of 48 equal parts of the history, the earliest first. */
  history: (number | null)[];
  id: string;
  /** When the job of a heartbeat last called. */
  last_call: string | null;
  /** Its id, unless it has a name. */
  name: string;
  /** The latest 100 outages, the latest first. They are listed only if the request names the check. */
  outages: CheckOutage[];
  /** How many sites must agree on a failure. */
  quorum: number;
  /** Why it is not up. */
  reason: string;
  sites: CheckSite[];
  state: CheckState;
  target: string;
  /** `http`, `tcp`, `ping`, `dns`, `certificate` or `heartbeat`. */
  type: string;
};

/** Response of `POST /v1/checks/try`. */
export type CheckTrial = {
  /** Why it is not up. For a heartbeat, when its next call would be due. */
  reason: string;
  /** The site that has probed. */
  site: string;
  /** `up`, `failing` or `unable`; `pending` for a heartbeat. */
  state: CheckState;
  /** The metrics that the probe would write. */
  values: Record<string, number>;
};

/** Request of `POST /v1/checks/try`. */
export type CheckTrialRequest = {
  /** The document, as YAML or JSON. */
  text: string;
};

/** The state of a log in a checkpoint. */
export type CheckpointLog = {
  /** Number of blocks in the log. */
  blocks: number;
  /** `node.epoch` */
  log: string;
  /** Merkle root over the hashes of the block headers, hexadecimal. */
  root: string;
};

/** A checkpoint: its author's statement of the state of some logs. */
export type CheckpointStatus = {
  /** Creation time by the author's clock, RFC 3339. */
  at: string;
  /** Name of the node that created the checkpoint. */
  by: string;
  /** Why this node disputes the checkpoint; empty if it agrees or has not compared it yet. */
  dispute: string;
  /** The logs that it covers. */
  logs: CheckpointLog[];
  /** Number of possible witnesses: all active members except the author. */
  members: number;
  /** The author's public key. */
  node: string;
  /** The members that confirmed it against their own copies. */
  witnesses: WitnessStatus[];
};

export type Checkpoints = {
  checkpoints: CheckpointStatus[];
};

/** A piece of evidence. All of it comes from the node, none from the model. */
export type Citation = {
  /** Ids for `/v1/events/{id}`. Empty only for a computed row, such as a count, in the answer to a question. */
  events: string[];
  /** The page that shows it, relative to the root of the web interface. */
  link: string;
  /** The finding, event or row. */
  text: string;
};

/** A sentence and what supports it. */
export type Claim = {
  /** Ids of log events and spans, for `/v1/events/{id}`. */
  evidence: string[];
  /** The page that shows the data, relative to the root of the web interface. */
  link: string | null;
  /** Plain text, which may quote events. */
  text: string;
};

/** A class of records. */
export type Class = "control" | "audit" | "findings" | "logs" | "metrics" | "traces";

/** The placement of one class. */
export type ClassPlacement = {
  across: Spread | null;
  /** Who keeps the events of each current or former member, by name. */
  authors: AuthorPlacement[];
  class: string;
  /** The number of members that keep each event. Null if all do; the following fields are then null or empty. */
  copies: number | null;
  /** The current members, by name. */
  members: MemberPlacement[];
  /** The records of this class that the answering node holds. */
  records_here: number;
  /** Seconds of silence after which another member stands in for a holder. */
  restore_after_s: number | null;
};

/** Retention status of one class. */
export type ClassRetention = {
  /** Maximum age of events in seconds; null for unlimited. */
  age_s: number | null;
  /** Their size in bytes as ingested. */
  bytes: number;
  /** The class name. */
  class: string;
  /** The earliest time among the oldest stored data of each log, RFC 3339; null if nothing is stored. */
  held_from: string | null;
  /** Data due for deletion at the next pass. */
  next: RetentionAmount;
  /** Data that expires by age within 24 hours, including what is due now. */
  next_24h: RetentionAmount;
  /** Data that expires by age within seven days. */
  next_7d: RetentionAmount;
  /** Data that is due now but protected. */
  protected: Protected[];
  /** Number of stored records. */
  records: number;
  /** Number of records deleted by retention rules. */
  retired: number;
  /** Maximum total size in bytes; null for unlimited. */
  size: number | null;
};

/** Summary of a replica: the response of `GET /v1/cluster`. */
export type ClusterStatus = {
  /** The cluster's id. */
  cluster: string;
  /** Number of open peer connections. */
  connected: number;
  /** Why this node stopped writing; empty otherwise. */
  fenced: string;
  /** Forked logs. */
  forks: ForkStatus[];
  /** Digest of the frontier, equal on nodes that hold the same data. */
  frontier: string;
  /** Address of the peer port. */
  listen: string;
  /** Every log and its head, for comparison. Only with `?full=true`. */
  logs?: LogEnd[];
  /** Number of members, excluding removed ones. */
  members: number;
  /** This node's name. */
  name: string;
  /** This node's key. */
  node: string;
};

/** One side of a comparison. */
export type ComparedTraces = {
  /** The size of the sample whose attributes were read. */
  examined: number;
  traces: number;
};

/** Whether a condition holds. */
export type ConditionVerdict = {
  holds: boolean;
  /** The condition. A threshold also has its present value. */
  text: string;
};

/** How users are reached, without their addresses. */
export type ContactList = {
  people: ContactSummary[];
  /** The values of `via` that every user may choose. */
  providers: string[];
};

/** A way to reach a user. */
export type ContactMethod = {
  /** The phone number, e-mail address, topic or chat. */
  address: string;
  /** A kind of channel, such as `sms`, or the name of a receiver. */
  via: string;
};

/** How one user is reached. */
export type ContactSummary = {
  id: string;
  /** Empty if the user cannot be paged. */
  methods: string[];
  name: string;
  /** Whether their quiet hours apply now. */
  quiet: boolean;
};

/** How a user wants to be reached. */
export type Contacts = {
  /** Whether the user is told when a shift begins or ends; defaults to true. */
  handover_notice?: boolean | null;
  methods?: ContactMethod[];
  /** The time from one method to the next; defaults to `2m`. */
  next_after?: string | null;
  /** For a severity, the `via` of the methods to use, in order. Other severities use all methods as listed. */
  order?: Record<string, string[]>;
  quiet_hours?: QuietHours | null;
};

/** The state of one member's copy of another's events. `complete`: It holds them all, except perhaps those of the last seconds. `copying`: It is connected and lacks some. `lost`: It lacks some that no other member holds either. `offline`: It is not connected. `silent`: It has been silent for so long that its copy no longer counts. */
export type CopyState = "complete" | "copying" | "lost" | "offline" | "silent";

/** An error of a request that needs a password. */
export type CredentialsRefused = {
  error: Error;
  /** Present with the code `second_factor_needed`. */
  second_factor?: SecondFactors;
  /** Present with the code `second_factor_setup`. */
  totp?: TotpOffer;
};

/** Stored data that does not match what was signed. */
export type Damage = {
  /** The log, as `node.epoch`; empty if it can no longer be determined. */
  log: string;
  /** `header`, `body CLASS`, `head`, or `order of arrival, row N`. */
  part: string;
  /** The seq of the block. */
  seq: number;
  /** What is wrong. */
  why: string;
};

/** An edit that contradicts the one that is shown. */
export type DashboardConflict = {
  /** The name of the node on which it was edited. */
  by: string;
  /** The content if this edit wins; null if it deletes the dashboard. */
  dashboard: unknown;
  /** Time of the edit, RFC 3339. */
  edited: string;
};

/** A dashboard with its content. */
export type DashboardDetails = {
  /** The latest versions, which the next edit names. */
  base: string[];
  /** The name of the node on which it was edited. */
  by: string;
  /** Contradicting edits that other nodes accepted at the same time. The next save resolves them. */
  conflicts: DashboardConflict[];
  dashboard: unknown;
  description: string;
  /** When it was last edited, RFC 3339. */
  edited: string;
  id: string;
  title: string;
};

export type DashboardSaveRequest = {
  /** The `base` that was read; empty for a new dashboard. */
  base?: string[];
  /** The content, at most 256 KiB, with a `title` of at most 200 bytes. */
  dashboard: Record<string, unknown>;
};

/** A dashboard without its content. */
export type DashboardSummary = {
  /** The latest versions, which the next edit names. */
  base: string[];
  /** The name of the node on which it was edited. */
  by: string;
  description: string;
  /** When it was last edited, RFC 3339. */
  edited: string;
  id: string;
  title: string;
};

export type Dashboards = {
  dashboards: DashboardSummary[];
};

/** `POST /v1/incidents/{id}` */
export type Decision = {
  /** Name of the person acting, if the token is not their own. */
  by?: string | null;
  /** What to do. */
  decision: DecisionKind;
  /** An optional note. */
  note?: string;
  /** For `assign`: the assignee. */
  to?: string | null;
  /** For `acknowledge`: the expiry, as `now+2h` or a timestamp. */
  until?: string | null;
};

/** What a person can do with an incident. */
export type DecisionKind = "acknowledge" | "unacknowledge" | "resolve" | "reopen" | "assign" | "note";

export type DeletedDashboard = {
  deleted: boolean;
};

/** Response of `POST /v1/receivers/test`. */
export type Deliveries = {
  deliveries: DeliveryStatus[];
};

/** The outcome of a test notification on one channel. */
export type DeliveryStatus = {
  /** The receiver, with the channel type if it has several: `night/slack`. */
  channel: string;
  /** Why delivery failed; null on success. */
  error: string | null;
  /** The provider has accepted the message, but has not said that it was delivered. */
  unconfirmed?: boolean;
};

/** A destination that an incident would be routed to. */
export type DestinationStatus = {
  /** The time interval that currently mutes it, or else a silence, an inhibition or maintenance. */
  muted_by: string | null;
  /** All that apply besides its time interval. */
  mutes?: MuteStatus[];
  /** The escalation policy; absent if the route has none. */
  policy?: string;
  /** The receiver; null if the route notifies no one. */
  receiver: string | null;
  /** The label tests of the matching route; empty for the root. */
  route: string[];
};

/** Response of `GET /v1/receivers/test`. */
export type Destinations = {
  destinations: DestinationStatus[];
};

/** A device authorization: what the user needs to approve it on another device, and the code that the CLI polls with. */
export type DeviceAuthorization = {
  device_code: string;
  expires_in: number;
  interval: number | null;
  user_code: string;
  verification_uri: string;
  verification_uri_complete: string | null;
};

/** The user has not approved the device yet. */
export type DevicePending = {
  /** Whether the identity provider asks for longer pauses between requests. */
  slow_down: boolean;
};

export type DevicePoll = {
  device_code: string;
};

/** A document with its content. */
export type DocumentDetails = {
  /** The version in force. */
  active_version: string | null;
  /** In a conflict, the result if each of the other edits wins. */
  alternatives: DocumentVersion[];
  /** The latest versions, which the next edit names. */
  base: string[];
  /** The name of the node on which it was edited. */
  by: string;
  /** The parts that were changed in contradicting ways, such as `panels[1].query`. The next edit resolves them. */
  conflicts: string[];
  /** An object or a text; null if the document is deleted. In a conflict, the newest edit wins. */
  content: unknown;
  /** When it was last edited, RFC 3339. */
  edited: string;
  id: string;
  state: DocumentState;
  /** The content as YAML. */
  text: string;
  title: string;
  /** Only in the response to a change: the notifications that it keeps from arriving. */
  warnings?: string[];
};

/** The differences between two versions. */
export type DocumentDiff = {
  /** The differences between their YAML texts, in unified format. */
  diff: string;
  /** The earlier version; null if `to` is the first. */
  from: string | null;
  to: string;
};

/** A request to import documents. */
export type DocumentImportRequest = {
  /** Put the new versions in force. */
  activate?: boolean;
  /** By id, the versions that the editor has read. If a document has others by now, nothing is saved. */
  bases?: Record<string, string[]>;
  /** An exported file: YAML documents with an `id` and a `content`. */
  text?: string;
};

/** A kind of document. */
export type DocumentKind = {
  /** The name in routes and commands. */
  name: string;
  /** A version has no effect until it is activated. */
  needs_activation: boolean;
  /** Each user has their own documents, which are kept in the erasable store. */
  personal: boolean;
  /** The lowest role that may read. */
  readers: RoleName;
  /** The lowest role that may write. */
  writers: RoleName;
};

/** The kinds of document that a node knows. */
export type DocumentKinds = {
  kinds: DocumentKind[];
};

/** The documents of one kind. */
export type DocumentList = {
  /** The documents that are not deleted, sorted by id. */
  documents: DocumentStatus[];
  /** Pass it as `after` to wait for the next change. */
  revision: string;
};

/** A request to save a document. */
export type DocumentSaveRequest = {
  /** Put the new version in force. */
  activate?: boolean;
  /** The latest versions that the caller has seen; empty for a new document. If absent, any version is replaced. */
  base?: string[] | null;
  /** The content, as YAML or JSON. */
  text?: string;
};

/** A saved document. */
export type DocumentSaved = {
  /** False if the document had this content already. */
  changed: boolean;
  id: string;
  /** The version that has the content. */
  version: string;
  /** What may keep it from working, such as a name that is unknown. */
  warnings?: string[];
};

/** The fields of a kind of document. */
export type DocumentSchema = {
  /** A JSON Schema of the spelled-out form. The keywords that begin with `x-` serve the web interface, and may change. */
  schema: unknown;
};

/** What a document does now. `saved`: Its kind needs no activation. `active`: Its latest version is in force. `pending`: Another version than the latest is in force. `off`: No version is in force. `deleted`: It is deleted. */
export type DocumentState = "saved" | "active" | "pending" | "off" | "deleted";

/** The summary of a document. */
export type DocumentStatus = {
  /** The version in force. */
  active_version: string | null;
  /** The latest versions, which the next edit names. */
  base: string[];
  /** The name of the node on which it was edited. */
  by: string;
  /** The parts that were changed in contradicting ways, such as `panels[1].query`. The next edit resolves them. */
  conflicts: string[];
  /** When it was last edited, RFC 3339. */
  edited: string;
  id: string;
  state: DocumentState;
  title: string;
};

/** The result of checking a text. */
export type DocumentValidation = {
  /** Why the text would be refused. */
  errors: RuleFault[];
  /** Constructs that are valid but may be unintended. */
  warnings: RuleFault[];
};

/** A request to check a text without saving it. */
export type DocumentValidationRequest = {
  /** The id under which it is to be saved. */
  id?: string | null;
  /** The content, as YAML or JSON. */
  text?: string;
};

/** A version of a document. */
export type DocumentVersion = {
  /** Time of the edit, RFC 3339. */
  at: string;
  /** The versions that it is based on. A merge has several. */
  base: string[];
  /** The name of the node on which it was edited. */
  by: string;
  /** The content as an object, if the kind has objects. */
  content?: unknown;
  /** No later edit is based on this version. */
  latest: boolean;
  /** The content as YAML; empty if this version deletes the document. */
  text: string;
  /** The version's hash. */
  version: string;
};

/** The version to activate, or to roll back to. */
export type DocumentVersionRequest = {
  /** A prefix of the version. An activation defaults to the latest. */
  version?: string | null;
};

/** The history of a document. */
export type DocumentVersions = {
  /** The activations, newest last. */
  activations: RuleActivation[];
  /** All versions, each after those that it is based on. */
  versions: DocumentVersion[];
};

/** The result of saving or importing. */
export type DocumentsSaved = {
  /** The documents, in request order. */
  saved: DocumentSaved[];
};

/** The rule that replaces old samples of metrics with one for each interval. */
export type DownsampleStatus = {
  /** How long raw samples stay, in seconds. */
  after_s: number;
  /** The interval in seconds. */
  interval_s: number;
};

/** A channel, a person or a step that a drill has involved. */
export type DrillContact = {
  name: string;
  /** `not reached`, `accepted`, `delivered` or `acknowledged`. */
  result: string;
  /** Since the start of the drill. */
  seconds: number;
};

/** What has become of a fire drill so far. */
export type DrillStatus = {
  contacts: DrillContact[];
  /** The id of its incident. */
  incident: string;
  /** Whether something was sent, and nothing has failed. */
  passed: boolean;
  /** False once it is acknowledged, silenced or over. */
  running: boolean;
};

/** What a workflow would do. */
export type DryRun = {
  conditions: ConditionVerdict[];
  /** What it would do if all conditions held. */
  steps: RunStep[];
  /** The workflow in the structured form, as YAML. */
  structured: string;
};

/** What to try in a dry run. */
export type DryRunRequest = {
  /** The id of an incident, or a prefix of it. Without one, an incident is made up. */
  incident?: string | null;
  /** Labels to add or replace, including `rule` and `severity`. */
  labels?: Record<string, string>;
  /** A workflow that need not be saved. */
  text?: string | null;
  /** The id of a saved workflow, whose latest version is tried. */
  workflow?: string | null;
};

/** Whether the records are on this node's disk (`reached` is 1 of 1) and, if requested, how many peers hold them. */
export type Durable = {
  asked: number;
  peers_asked?: number;
  peers_reached?: number;
  reached: number;
};

/** The traces that took longer than those of the previous bucket, and at most `max_ns`. */
export type DurationBucket = {
  max_ns: number;
  traces: number;
};

/** `POST /v1/archive/encrypt` */
export type EncryptArchive = {
  /** The public half of the recovery key: an Ed25519 key in hexadecimal. */
  recovery_key: string;
  /** Whether it may take the place of another recovery key. Existing objects still need that one. */
  replace?: boolean;
};

/** Why an incident is resolved. `recovered`: Its condition no longer holds, or its events have stopped. `by_hand`: A person or a workflow has resolved it. `rule_changed`: Its rule was edited, and does not raise it any more. `no_longer_watched`: Nothing evaluates its condition any more, which may still hold. */
export type EndReason = "recovered" | "by_hand" | "rule_changed" | "no_longer_watched";

/** Response of `DELETE /v1/users/{user}`. */
export type ErasedUser = {
  id: string;
  /** The ids of the erasure requests. */
  requests: string[];
  /** The shared documents that still name the user. */
  warnings: string[];
};

/** `POST /v1/privacy/erase`: selects events by id or by filter, or series by a selector. */
export type ErasureRequest = {
  /** Only events of these classes. Defaults to all erasable classes, which is all but control. */
  classes?: Class[];
  /** Only count the events. */
  dry_run?: boolean;
  /** Only events from this time on; same syntax as a query's `from`. */
  from?: string;
  /** Select events by `_id`. */
  ids?: string[];
  /** Do not keep the filter; matching events that arrive later are not erased. */
  no_late?: boolean;
  /** Stored with the request on every node permanently, so do not name anyone in it. */
  reason?: string;
  /** A PromQL selector, such as `logins_total{user="anna"}`. It is kept as secret as `where`. */
  series?: string;
  /** Only events before this time. */
  to?: string;
  /** A VQL filter. It leaves this node only encrypted, if other members must search too. */
  where?: string;
};

/** Response of `POST /v1/privacy/erase`: what the request matched and what was started. */
export type ErasureStarted = {
  /** The requests that erase the data of user accounts, assets and subscriptions. */
  account_requests?: string[];
  /** User accounts that the filter names; for admins only. */
  accounts?: Account[];
  /** What the inventory of assets holds on the person that the filter names; for admins only. */
  assets?: FoundAssets;
  /** Counts by class. */
  classes: Record<string, FoundClass>;
  /** Number of events. */
  events: number;
  /** Number of matching events under a legal hold. */
  held: number;
  /** Until when late events are searched for, RFC 3339; null if they are not. */
  late_until: string | null;
  /** This node may lack matching events, so every member searches for more. */
  members_search: boolean;
  /** Data that this node may lack, so there may be more events. */
  missing: Missing[];
  /** Time of the newest event, RFC 3339. */
  newest: string | null;
  /** Event counts by the node that wrote them. */
  nodes: Record<string, number>;
  /** Time of the oldest event, RFC 3339. */
  oldest: string | null;
  /** Why the count is incomplete. */
  partial_reason?: string;
  /** Number of control records that list the events. */
  records: number;
  /** Request id; null for a dry run or if there was nothing to erase. */
  request: string | null;
  /** A sample of the event ids. */
  samples: string[];
  /** The series that an erasure matches. The other counts have their records as events of class `metrics`. */
  series?: FoundSeries;
  /** Subscriptions to status pages whose address the filter names as `user.email`; for admins only. */
  subscriptions?: Subscriber[];
  /** Number of events in `ids` that this node does not hold. */
  unknown: number;
  /** What the erasure leaves, and what to do about it. */
  warnings?: string[];
};

/** The progress of an erasure on all members. `held`: It is done except for events under a legal hold. `late`: It is past its deadline. */
export type ErasureState = "done" | "held" | "under way" | "late";

/** One erasure request in `GET /v1/privacy/erasures`. */
export type ErasureStatus = {
  /** Time of the request, RFC 3339. */
  at: string;
  /** The node that made the request. */
  by: string;
  /** The time by which every member should be done, RFC 3339. */
  deadline: string;
  /** Number of events that it lists. */
  events: number;
  /** Until when this node searches for late events, RFC 3339; null if it does not. */
  late_until: string | null;
  /** Progress of each member. */
  members: MemberErasure[];
  /** Free-text reason. */
  reason: string;
  /** The places that may still have the data although the request is done, such as backups and documents. */
  remains?: string[];
  /** The request id. */
  request: string;
  state: ErasureState;
};

/** The response body. */
export type Erasures = {
  erasures: ErasureStatus[];
};

/** The body of every error response: `{"error": …}`. */
export type Error = {
  code: string;
  hint?: string;
  message: string;
  /** The query with the error underlined, for a terminal. */
  rendered?: string;
  /** Byte range of the error in `q`. */
  span?: Span;
};

export type ErrorAnswer = {
  error: Error;
};

/** The events around an event. */
export type EventContext = {
  /** This node, and the members that it asked for events which it does not hold; absent if it answered alone. */
  answered_by?: string[];
  /** The queried state. Two nodes with the same `frontier` hold the same events; `arrival` is the local sequence number. A complete answer holds every event that a member had sealed by `time`, which is less than five seconds before the query. */
  as_of: AsOf;
  /** False if this node did not read something that it holds (`partial_reason` and `problems` say why), or if the members in `missing` may hold more. Entries of the kind `lost` name a recorded gap, and leave it true. */
  complete: boolean;
  /** Probable mistakes in the query; absent if there are none. */
  hints?: string[];
  missing: Missing[];
  partial_reason?: string;
  problem_count?: number;
  problems?: string[];
  rows: Row[];
  stats?: QueryStats;
};

/** One difference from the baseline. */
export type ExplainFinding = {
  claim: Claim;
  /** From 0 to 1: how strongly it points to a cause. */
  score: number;
  signal: ExplainSignal;
  /** When it first shows. */
  since: string;
};

/** The kind of evidence against a suspect. */
export type ExplainGrounds = "failed_calls" | "own_trouble" | "change" | "indirect" | "runner_up" | "circumstantial";

/** A kind of difference. */
export type ExplainSignal = "first_error" | "new_pattern" | "vanished_pattern" | "reordered_pattern" | "field" | "metric" | "slow_edge" | "change" | "other";

/** What an analysis concludes. */
export type ExplainVerdict = "cause" | "nothing" | "activity" | "unclear";

/** A time range that includes its start and excludes its end. */
export type ExplainedPeriod = {
  /** The number of log events in it that the caller may see. */
  events: number;
  from: string;
  to: string;
};

/** The query plan, without the token's scope. Filters and pipes are written in VQL. */
export type Explanation = {
  /** Subqueries in pipes, which run first. Subqueries in filters appear in `filter`. */
  asks_first: string[];
  /** The filter applied to each event, including every directly following `where`. */
  filter: string;
  /** Start of the time range, inclusive; null if unbounded. */
  from: string | null;
  /** Operation that collects the rows of `steps`. */
  head: string;
  /** Human-readable plan, one step per line. */
  lines: string[];
  /** The condition that a body's terms must meet for it to be read. */
  prune: string;
  /** Pipes that run in memory on the output of the head. */
  rest: string[];
  /** Pipes that run on each matching event as it is read. */
  steps: string[];
  /** Whether rows are streamed newest first, so that reading stops when the page is full. */
  streams: boolean;
  /** End of the time range, exclusive; null if unbounded. */
  to: string | null;
};

/** The credentials in a request. */
export type FactorRemoval = {
  /** One-time code or recovery code, if the account has a second factor. */
  code?: string;
  /** `totp`, or the id of a passkey. */
  factor: string;
  /** Alternative to `code`: the result of PublicKeyCredential.toJSON(). */
  passkey?: PasskeyCredential | null;
  password: string;
};

/** The second factors of an account. */
export type FactorsStatus = {
  passkeys: PasskeyStatus[];
  recovery_codes_left: number;
  /** Whether an authenticator app is set up. */
  totp: boolean;
};

export type FieldCount = {
  hits: number;
  name: string;
};

/** Response of `/v1/fields`. */
export type Fields = {
  /** This node, and the members that it asked for events which it does not hold; absent if it answered alone. */
  answered_by?: string[];
  /** The queried state. Two nodes with the same `frontier` hold the same events; `arrival` is the local sequence number. A complete answer holds every event that a member had sealed by `time`, which is less than five seconds before the query. */
  as_of: AsOf;
  /** False if this node did not read something that it holds (`partial_reason` and `problems` say why), or if the members in `missing` may hold more. Entries of the kind `lost` name a recorded gap, and leave it true. */
  complete: boolean;
  fields: FieldCount[];
  /** Probable mistakes in the query; absent if there are none. */
  hints?: string[];
  missing: Missing[];
  more: boolean;
  partial_reason?: string;
  problem_count?: number;
  problems?: string[];
  stats?: QueryStats;
};

/** Response of `POST /v1/auth/setup`. */
export type FirstAdmin = {
  /** The id of the new user. */
  user: string;
};

/** The result of a rollback or another trial. */
export type FleetChange = {
  /** The document. */
  id: string;
  /** The version that is now active; null if the document was deactivated. */
  version: string | null;
};

/** Whether one member has a setting. It never holds a value. */
export type FleetFile = {
  name: string;
  /** Its id. */
  node: string;
  /** The file in which the setting belongs; null if it has not told. */
  path: string | null;
  restricted: boolean;
  state: FleetFileState;
};

/** Whether a member has a setting. `present`: It is in force. `missing`: The file lacks it. `no_file`: The file has yet to be created. `refused`: The member could not use the last change of its file. `overridden`: A flag or variable sets it otherwise, and wins over the file. `needs_restart`: The file has it, but the member reads it only when it starts. `unreachable`: The member does not answer this node. `older`: The member runs a release that cannot tell. `unknown`: This node is restricted and may not ask. */
export type FleetFileState = "present" | "missing" | "no_file" | "refused" | "overridden" | "needs_restart" | "unreachable" | "older" | "unknown";

/** Which members have a setting. */
export type FleetFiles = {
  /** Whether nodes read this setting only when they start. */
  needs_restart: boolean;
  /** The members, by name. */
  nodes: FleetFile[];
};

/** The health of a member. `ok`: It reports no problem. `warning`: It needs attention. `failed`: Something has stopped working. `unreachable`: It does not answer this node. `unknown`: It runs an older release, or this node is restricted and may not ask. */
export type FleetHealth = "ok" | "warning" | "failed" | "unreachable" | "unknown";

/** A member. */
export type FleetNode = {
  /** How it differs from its groups, one sentence each. */
  drift: string[];
  health: FleetHealth;
  /** Its setting `fleet.labels`. */
  labels: Record<string, string>;
  name: string;
  /** Its id. */
  node: string;
  /** Whether its own file has `fleet.enabled: false`. */
  opted_out: boolean;
  /** What is wrong with it, apart from drift. `rule` is empty unless the problem opens an incident. */
  problems: ProblemStatus[];
  /** `full` or `restricted`, and possibly `edge`. */
  roles: string[];
  /** How it is hardened; absent if it has not told. */
  security?: SecurityStatus;
  /** The documents that it runs or should run. */
  settings: FleetNodeSettings[];
  /** Its release; null if it has not told. */
  version: string | null;
};

/** One document on one member. */
export type FleetNodeSettings = {
  /** The document. */
  id: string;
  /** What its own file sets instead, such as `sources.tills`. */
  overridden: string[];
  /** What is wrong, unless the state is `current`. */
  problem: string | null;
  /** Whether a change of retention still waits for `fleet.retention_delay`. */
  retention_pending: boolean;
  state: FleetSettingsState;
  /** The version that the member runs. */
  version: string | null;
  /** The version that it should run. */
  wanted: string | null;
};

/** What a draft makes of sample lines. */
export type FleetPreview = {
  /** The first 200 events. */
  events: FleetPreviewEvent[];
  /** The number of further events. */
  more: number;
  /** The members of its group. */
  nodes: string[];
  /** The first lines that yield no event. */
  rejected: FleetPreviewReject[];
};

/** An event before and after the pipeline. */
export type FleetPreviewEvent = {
  /** The stage that drops it; null if it is stored. */
  dropped_by: string | null;
  /** Its fields after the last stage. */
  event: Record<string, unknown>;
  format: string;
  /** Its line, from 1. */
  line: number;
  /** Its fields before the first stage. */
  parsed: Record<string, unknown>;
};

/** A line that yields no event. */
export type FleetPreviewReject = {
  /** Its number, from 1. */
  line: number;
  reason: string;
};

/** Sample lines, and the draft by which to parse them. */
export type FleetPreviewRequest = {
  /** At most 64 KiB. */
  lines: string;
  /** One of its sources. By default, that of `POST /v1/ingest`. */
  source?: string | null;
  /** The document, as YAML. */
  text: string;
};

/** A draft whose retention is tried without deleting. */
export type FleetRetentionRequest = {
  /** The id under which it is to be saved. Without one, it overrides all other documents. */
  id?: string | null;
  /** The member whose events and own file count. By default, this node. */
  node?: string | null;
  /** The document, as YAML. */
  text: string;
};

/** The latest activation of a document. */
export type FleetRollout = {
  /** When it was activated, RFC 3339. */
  activated: string;
  /** Those that run it. */
  applied: string[];
  /** Those on which it has failed. */
  failed: string[];
  /** The member that has tried it first, or is expected to. */
  first: string | null;
  /** The document. */
  id: string;
  /** The newest version that has passed its trial; null if there is none. */
  in_force: string | null;
  /** The members of its group. */
  nodes: string[];
  /** Why it has failed on a member. */
  problem: string | null;
  state: FleetRolloutState;
  title: string;
  /** The activated version. */
  version: string;
};

/** How far a version has come. `no_nodes`: No member is known to be in its group. `trying`: It waits for the result of the first member. `spreading`: It works, and some members have not taken it up yet. `active`: The whole group runs it. `partial`: It works on some members and fails on others. `rolled_back`: It has failed on the first member. */
export type FleetRolloutState = "no_nodes" | "trying" | "spreading" | "active" | "partial" | "rolled_back";

/** Whether a member runs what it should. `current`: It does. `behind`: It has not taken up the change yet. `failed`: It cannot apply the wanted version, and keeps trying. `partial`: It runs the version without some parts, which have stopped working. */
export type FleetSettingsState = "current" | "behind" | "failed" | "partial";

/** The members, and the fleet settings that they run. */
export type FleetStatus = {
  /** The members, by name. */
  nodes: FleetNode[];
  /** One for each active document. */
  rollouts: FleetRollout[];
};

/** A fork: two different headers for one position in a log. */
export type ForkStatus = {
  /** The author's name. */
  author: string;
  /** The two header hashes. */
  hashes: string[];
  /** The forked log's id. */
  log: string;
  /** The sequence number that was used twice. */
  seq: number;
};

/** `GET /v1/forwarders` */
export type ForwarderList = {
  forwarders: ForwarderStatus[];
};

/** What a forwarder is doing. `standby`: It is not this node's turn. */
export type ForwarderState = "idle" | "sending" | "standby" | "retrying";

/** A forwarder on this node. The counts begin when the node starts. */
export type ForwarderStatus = {
  class: string;
  /** Why the last attempt failed. */
  error?: string;
  /** RFC 3339. */
  failing_since?: string;
  filter: string;
  /** The blocks that this node has yet to send. */
  lag_blocks: number;
  /** The age of the oldest of them. */
  lag_seconds: number;
  /** The target's reason for the last refusal. */
  last_refusal?: string;
  /** RFC 3339. */
  last_sent?: string;
  /** Events that came back from the target, and were not sent again. */
  looped: number;
  /** Events that were deleted before they could be sent; a lower bound. */
  lost: number;
  /** The connected members that share the work, including this one. */
  members: string[];
  name: string;
  /** Events that the target has refused for good. */
  refused: number;
  /** Events that the target has accepted. */
  sent: number;
  state: ForwarderState;
  /** The target's scheme, host and port, or the name of the plugin. */
  target: string;
  /** The kind of target, such as `hec`. */
  to: string;
  /** Events that Splunk has taken, but not yet acknowledged. They do not count as sent. */
  unacknowledged: number;
};

/** `POST /v1/forwarders/{name}/test` */
export type ForwarderTest = {
  delivered: boolean;
  error?: string;
};

/** Summary of the events that match an erasure request or a report. */
export type Found = {
  /** User accounts that the filter names; for admins only. */
  accounts?: Account[];
  /** What the inventory of assets holds on the person that the filter names; for admins only. */
  assets?: FoundAssets;
  /** Counts by class. */
  classes: Record<string, FoundClass>;
  /** Number of events. */
  events: number;
  /** Number of matching events under a legal hold. */
  held: number;
  /** Data that this node may lack, so there may be more events. */
  missing: Missing[];
  /** Time of the newest event, RFC 3339. */
  newest: string | null;
  /** Event counts by the node that wrote them. */
  nodes: Record<string, number>;
  /** Time of the oldest event, RFC 3339. */
  oldest: string | null;
  /** Why the count is incomplete. */
  partial_reason?: string;
  /** A sample of the event ids. */
  samples: string[];
  /** The series that an erasure matches. The other counts have their records as events of class `metrics`. */
  series?: FoundSeries;
  /** Subscriptions to status pages whose address the filter names as `user.email`; for admins only. */
  subscriptions?: Subscriber[];
  /** Number of events in `ids` that this node does not hold. */
  unknown: number;
};

/** What the inventory holds on a person. */
export type FoundAssets = {
  /** This node cannot read a part of the inventory, so there may be more. An erasure applies to that part too. */
  incomplete: boolean;
  /** The number of other assets that the person owns. */
  owned: number;
  /** The assets that are the person. */
  users: Asset[];
};

/** Counts for one class. */
export type FoundClass = {
  /** Number of events. */
  events: number;
  /** Counts by the field that contains the subject (reports only). */
  fields?: Record<string, number>;
  /** Counts by source (reports only). */
  sources?: Record<string, number>;
};

/** What an erasure takes of metrics. */
export type FoundSeries = {
  /** Number of samples that no query finds afterwards. */
  samples: number;
  /** How many of them lie outside the requested times, but arrived in the same hour as one within. */
  samples_of_other_times: number;
  /** Number of series. */
  series: number;
  /** How many of their values stay in the log without labels, because they share a record with other series. */
  unlabelled_values: number;
};

/** The part of a service in a trace. */
export type FoundService = {
  errors: number;
  name: string;
  spans: number;
};

/** A span that matches a search. */
export type FoundSpan = {
  /** The attributes that the query names, and the results of its aggregates. */
  attributes: Record<string, unknown>;
  duration_ns: number;
  name: string;
  service: string;
  span_id: string;
  start: string;
};

/** A trace in the result of a search. */
export type FoundTrace = {
  duration_ns: number;
  error_count: number;
  /** The number of matching spans. */
  matched: number;
  root_name: string | null;
  /** Null until the root span has arrived. */
  root_service: string | null;
  services: FoundService[];
  span_count: number;
  /** The first matching spans; with `by`, those of each group. */
  spans: FoundSpan[];
  start: string;
  trace_id: string;
};

/** Why a subscription cannot deliver some events. `deleted`: Retention or a size limit has deleted them. `archived`: They are in cold storage, which this node can neither read nor ask other members for. `elsewhere`: Only other members hold them, and `query.remote` is off. For an incident, its labels cannot be reached. `malformed`: They are samples that cannot be decoded. */
export type GapReason = "deleted" | "archived" | "elsewhere" | "malformed";

/** A role with its scope. */
export type Grant = {
  /** The classes that may be queried. */
  classes: string[];
  /** Filter applied to every query; empty if there is none. */
  filter: string;
  role: RoleName;
  /** Set if the scope may not do what its creator intended. */
  warning?: string;
};

/** A group. */
export type Group = {
  /** Identity provider groups whose members belong to this group. */
  external: string[];
  /** The role granted to its members. */
  grant: Grant | null;
  /** The group's id. */
  id: string;
  /** Ids of the users that an administrator added. */
  members: string[];
  /** The group's name. */
  name: string;
};

/** Request of `PUT /v1/groups/{group}`, which replaces everything except the members. */
export type GroupRequest = {
  /** Allowed classes, as for a token. */
  classes?: string[] | null;
  /** Identity provider groups whose members belong to this group. */
  external?: string[];
  /** Filter, as for a token; stored in the control log permanently. */
  filter?: string;
  /** `reader`, `writer`, `operator`, `admin` or `none`. */
  role?: "reader" | "writer" | "operator" | "admin" | "none" | null;
};

/** Response of `GET /v1/groups`. */
export type Groups = {
  groups: Group[];
};

/** Response of `POST /v1/checks/{id}/url`. */
export type HeartbeatUrl = {
  /** Its path works on every node. */
  url: string;
};

/** Request of `POST /v1/checks/{id}/url`. */
export type HeartbeatUrlRequest = {
  /** Replace the secret, so that the present URL stops working. */
  rotate?: boolean;
};

/** Counts of the events with these field values. Among several series, one with empty `fields` combines all remaining events. */
export type HitSeries = {
  fields: Record<string, string>;
  timestamps: string[];
  total: number;
  values: number[];
};

/** Response of `/v1/hits`. */
export type Hits = {
  /** This node, and the members that it asked for events which it does not hold; absent if it answered alone. */
  answered_by?: string[];
  /** The queried state. Two nodes with the same `frontier` hold the same events; `arrival` is the local sequence number. A complete answer holds every event that a member had sealed by `time`, which is less than five seconds before the query. */
  as_of: AsOf;
  /** False if this node did not read something that it holds (`partial_reason` and `problems` say why), or if the members in `missing` may hold more. Entries of the kind `lost` name a recorded gap, and leave it true. */
  complete: boolean;
  /** Probable mistakes in the query; absent if there are none. */
  hints?: string[];
  missing: Missing[];
  partial_reason?: string;
  problem_count?: number;
  problems?: string[];
  series: HitSeries[];
  stats?: QueryStats;
  step_s: number;
  total: number;
};

/** `POST /v1/privacy/holds` */
export type HoldRequest = {
  /** Class names; defaults to all but control. */
  classes?: string[] | null;
  /** Replicate the filter unencrypted, for members that run an earlier release; it is then stored permanently. */
  clear_text?: boolean;
  /** VQL filter without pipes; empty matches every event. */
  filter?: string;
  /** Start of the event time range (inclusive), RFC 3339; unbounded if absent. */
  from?: string | null;
  /** The hold's name: letters, digits, `-`, `_`, `.`. */
  name: string;
  /** Free-text reason. */
  reason?: string;
  /** End of the event time range (exclusive); unbounded if absent. */
  to?: string | null;
};

/** The state of a legal hold. */
export type HoldStatus = {
  /** Whether it is in force; false once it is released. */
  active: boolean;
  /** The name of the node that placed it. */
  by: string;
  /** Class names. */
  classes: string[];
  /** Whether the filter is stored unencrypted in the control log, where it stays after a release. */
  clear_text: boolean;
  /** The filter; empty for every event, `(erased)` after the release of an encrypted one. */
  filter: string;
  /** Start of the event time range (inclusive), RFC 3339; null if unbounded. */
  from: string | null;
  id: string;
  name: string;
  /** When it was placed, RFC 3339. */
  placed: string;
  /** Free-text reason. */
  reason: string;
  /** End of the event time range (exclusive); null if unbounded. */
  to: string | null;
};

/** Whether other members answer for the events that this node does not hold. */
export type HolderCheck = {
  /** The names of the members that have answered. */
  answered_by: string[];
  /** The authors of the events for which none has. */
  missing: Missing[];
};

/** One member's copy of the events of an author. */
export type HolderStatus = {
  /** The seal time of the oldest block whose events it is not known to hold, RFC 3339. */
  lacks_since: string | null;
  name: string;
  state: CopyState;
};

/** Response of `GET /v1/privacy/holds`. */
export type Holds = {
  holds: HoldStatus[];
};

/** A change to a host. */
export type HostAction = {
  network: string;
  verb: "block";
} | {
  domain: string;
  verb: "block_domain";
} | {
  path: string;
  sha256: string | null;
  verb: "quarantine";
} | {
  user: string;
  verb: "disable_user";
} | {
  service: string;
  verb: "restart";
} | {
  pid: number;
  sha256: string | null;
  start_time: number | null;
  verb: "kill";
} | {
  arguments: string[];
  program: string;
  verb: "run";
} | {
  verb: "isolate";
};

/** Something on the host that is not seen. */
export type HostGap = {
  /** What is missing, and why. */
  detail: string;
  /** What closes the gap; absent if the settings accept it with `sensor: off`. */
  fix?: string;
};

/** What the input `host` can see. */
export type HostStatus = {
  /** What it cannot see at present, and what was lost in the last hour. */
  gaps: HostGap[];
  /** Whether `vigil-sensor` delivers the events. */
  sensor: SensorState;
  /** The name of the source. */
  source: string;
};

/** `POST /v1/import`. */
export type Imported = {
  /** Deleted events that the present rules would keep, but that the archive lacks too. Counted with `recover=true`. */
  absent_events: number;
  /** Number of blocks in the archive. */
  blocks: number;
  /** Deleted events that were left out because an earlier import has stored them again, although no member sends the copies. */
  deleted_again: number;
  /** Log events and spans that were not imported because retention has deleted them, although the present rules would keep them. `recover=true` stores them again. */
  deleted_events: number;
  /** Blocks of metrics that retention has deleted, although the present rules would keep them. They cannot be recovered. */
  deleted_metric_blocks: number;
  /** Deleted events that were left out because another member still holds them. */
  events_elsewhere: number;
  /** Deleted events that were left out because they are too old for the present rules too. */
  expired_events: number;
  /** Why other such objects, for which the archive has events, were not rewritten. */
  failed_repairs: string[];
  /** Number of those blocks that added new data. */
  new_blocks: number;
  /** Number of events of all classes in the new blocks. */
  new_events: number;
  /** Deleted events that were left out because the `size` of their class has no room for them. */
  oversize_events: number;
  /** Deleted events that were left out because an earlier import has stored them again. */
  recovered_before: number;
  /** Deleted events that this import has stored again, as new events. */
  recovered_events: number;
  /** Number of damaged or missing cold storage objects that were rewritten from the imported events. */
  repaired_objects: number;
  /** Deleted events that were left out because a member that cannot be asked may still hold them. */
  undecided_events: number;
};

/** The current state of an incident. */
export type Incident = {
  /** Present if a metric rule or a client of the Alertmanager API has raised it. */
  alert?: IncidentAlert;
  /** Other ids under which it was notified or may be known on other nodes. */
  aliases: string[];
  /** The assets that it is about, the most critical first; absent if there are none. */
  assets?: Asset[];
  /** The assignee. */
  assigned: string | null;
  /** Time of the last evidence or of the last decision that changed its state. */
  changed: string;
  /** What the rule is about and what to do; may be empty. */
  description: string;
  /** When it resolves automatically unless more evidence arrives; null if that does not depend on time. */
  ends: string | null;
  /** Number of events in its evidence. */
  events: number;
  /** Event time of the first evidence. */
  from: string;
  /** Its hosts, if it has events of several and therefore no label `host`; else absent. */
  hosts?: string[];
  id: string;
  /** The incidents that inhibit its notifications. */
  inhibited_by: string[];
  /** The labels that silences and routes match on. */
  labels: Record<string, string>;
  /** The phase of its alert; absent if it is over, or its rule has no condition that can become clear. */
  phase?: AlertPhase;
  /** The policies that escalate it; absent if there are none. */
  policies?: string[];
  /** Why it is resolved; absent in any other state. */
  reason?: EndReason;
  /** The receivers that are notified of it. */
  receivers: string[];
  /** The id of the rule. */
  rule: string;
  /** How urgent it is. */
  severity: SeverityName;
  /** The silences that cover it. */
  silenced_by: string[];
  state: IncidentState;
  /** The people who acknowledged or resolved it, in order. */
  taken_by: string[];
  /** A summary of the problem. */
  title: string;
  /** Event time of the last evidence. */
  to: string;
  /** Until when it is acknowledged or silenced; null means for as long as it lasts. */
  until: string | null;
};

/** The alert behind an incident, as Prometheus would describe it. */
export type IncidentAlert = {
  annotations: Record<string, string>;
  /** The PromQL expression of its rule; empty if that is unknown. */
  expr: string;
  /** The id under which its rule is stored; empty if it was received. */
  file: string;
  /** Where its sender shows it. The sender chooses this text, which need not be a safe link. */
  generator_url: string;
  /** The labels of its series and of its rule, and `alertname`. */
  labels: Record<string, string>;
};

/** The state of an incident. */
export type IncidentState = "open" | "acknowledged" | "silenced" | "historical" | "resolved";

/** `GET /v1/incidents/{id}` */
export type IncidentStory = {
  /** Present if a rule has found an anomaly or an outlier. */
  anomaly?: AnomalyChart;
  /** Ids of the first events that triggered the incident. */
  evidence: string[];
  /** The current state. */
  incident: Incident;
  /** The incident's history, in order. */
  timeline: TimelineEntryStatus[];
  /** Which receivers were or were not notified and why, one sentence each. */
  why: string[];
};

/** Response of `GET /v1/incidents`. */
export type Incidents = {
  incidents: Incident[];
  /** Whether more incidents match than the limit allowed. */
  more: boolean;
};

/** State of the index. */
export type IndexStatus = {
  /** Everything up to this local sequence number is indexed. */
  arrival: number;
  /** Durable bytes that are not indexed yet. Queries scan them. */
  lag_bytes: number;
  /** Rebuilds of the index or of some of its partitions since the process started. */
  rebuilds: number;
  /** Number of index partitions. */
  shelves: number;
};

/** The response body. */
export type IngestAnswer = {
  /** Number of events that are durable. */
  accepted: number;
  error?: Error;
  /** The blocks of the node's signed log that hold the events. */
  receipt: Receipt | null;
  /** The first 100 rejected lines; `rejected_total` counts all of them. */
  rejected: RejectedLine[];
  rejected_total: number;
  /** Present and true if an earlier request had already stored all events. */
  replayed?: boolean;
  /** Number of events that had no time and got their arrival time. */
  time_assumed: number;
};

/** Ingest counters since the process started. */
export type IngestStatus = {
  /** Acknowledged events of class logs. */
  accepted: number;
  /** Events accepted, not yet durable. */
  pending: number;
  /** Size of the pending events in bytes. */
  pending_bytes: number;
  /** Events refused because a queue or the disk was full. */
  refused: number;
  /** All sources that are named in the settings or have received input. */
  sources: SourceStatus[];
};

export type InvitationRequest = {
  for_s?: number | null;
  /** For users who lost their second factors. Otherwise the factors are kept, and the invitation alone does not allow signing in. */
  remove_second_factors?: boolean;
};

/** A new ticket. */
export type Invite = {
  /** Expiry time, RFC 3339. */
  expires: string;
  /** Names the ticket without revealing it. Earlier releases send none. */
  id: string;
  /** Whether it admits restricted members. */
  restricted: boolean;
  /** The text to give to the joining node. */
  ticket: string;
};

/** Request of `POST /v1/invites`. */
export type InviteRequest = {
  /** Validity of the ticket in seconds. */
  for_s?: number;
  /** Name for the new node; if empty, it keeps its own. */
  name?: string;
  /** The profile of a node that joins with the ticket. */
  profile?: ProfileName;
  /** Whether the new node becomes a restricted member. Earlier releases refuse the field. */
  restricted?: boolean;
  /** Left out if it is 1, because earlier releases refuse the field. */
  uses?: Uses;
};

/** Whether a ticket is accepted. `used`: It has no use left. */
export type InviteState = "good" | "used" | "expired" | "revoked";

/** A ticket as `GET /v1/invites` lists it, without its secret. */
export type InviteStatus = {
  /** Expiry time, RFC 3339. */
  expires: string;
  id: string;
  /** The name of the node that used it last. */
  last_used_by: string | null;
  /** Name for the new node. If empty, it keeps its own. */
  name: string;
  /** The profile of a node that joins with the ticket. */
  profile: ProfileName;
  /** Whether it admits restricted members. */
  restricted: boolean;
  state: InviteState;
  /** How many nodes have used it. */
  used: number;
  uses: Uses;
};

/** Response of `GET /v1/invites`. */
export type Invites = {
  invites: InviteStatus[];
};

/** Where a member admits the holders of the shared secret. */
export type JoinOffer = {
  /** Its peer addresses. */
  addresses: string[];
  /** The cluster's id. */
  cluster: string;
  /** Number of nodes that the cluster has ever admitted, including its founder. */
  members: number;
  /** The member's key. */
  node: string;
  /** A hash of the request's nonce and the fields above, keyed with the secret. */
  proof: string;
};

/** Request of `POST /v1/join/offer`, by a node that holds the shared secret. */
export type JoinOfferRequest = {
  /** 32 fresh random bytes, in hexadecimal. */
  nonce: string;
  /** A hash of the nonce, keyed with the secret. */
  proof: string;
};

/** Request of `POST /v1/join`. */
export type JoinRequest = {
  /** A ticket or `host:port`. */
  target: string;
};

/** Whether a node was admitted. `pending`: The other side has not approved yet. */
export type JoinState = "joined" | "pending";

/** The state of a join request. */
export type JoinStatus = {
  /** The member that admits the node. */
  by: string;
  /** The cluster's id. */
  cluster: string;
  /** Human-readable description of what happens next. */
  message: string;
  /** For `joined`: a bearer secret for `GET /v1/cluster` and `POST /v1/sync` on this node, valid for a day. With it the caller may watch the node catch up, although it has no credentials of the new cluster. */
  pass?: string;
  /** To poll while it is `pending`, repeat the request with the same target. */
  state: JoinState;
  /** Which of the node's events the cluster does not receive; absent if it receives all. */
  warning?: string;
  /** For `pending`: four words that both sides show. */
  words: string;
};

/** A rule that keeps some events longer. */
export type KeepStatus = {
  /** How long they are kept, in seconds. */
  age_s: number;
  /** A VQL filter that selects the events. */
  filter: string;
  name: string;
};

/** An erasure request. */
export type KnownErasure = {
  /** Time of the request, RFC 3339. */
  at: string;
  /** Whether this node has destroyed its copies of the events. */
  done: boolean;
  /** Number of events that it lists. */
  events: number;
  /** The request id. */
  request: string;
};

/** Response of `GET /v1/peers/{peer}/lag`. */
export type Lag = {
  logs: LogLag[];
};

/** Unexpired blocks of one author that are neither in a table nor on this node. */
export type LakeGap = {
  /** Number of blocks. Not all of them need have events of the table's class. */
  blocks: number;
  /** The author's name. */
  node: string;
};

/** A table that is known from the control log. */
export type LakeOtherTable = {
  class: string;
  /** The UUID in the table's log. */
  id: string;
  /** The setting `lake.to` of one of its writers. */
  to: string;
  /** The members that have written it. Without any, erasures cannot reach the table. */
  writers: string[];
};

/** `GET /v1/lake` */
export type LakeStatus = {
  /** When the last successful export of this process began, RFC 3339. */
  exported_at?: string;
  /** The cluster's tables that this node has not opened. */
  other_tables: LakeOtherTable[];
  /** Why the last export failed; empty if it did not. */
  problem: string;
  /** The tables that this node writes, as it saw them last. */
  tables: LakeTable[];
  /** The setting `lake.to`; empty if this node does not export. */
  to: string;
};

/** A Delta table with the events of one class. */
export type LakeTable = {
  /** Their total size in bytes. */
  bytes: number;
  class: string;
  /** Number of rows, from all nodes. */
  events: number;
  /** Number of data files. */
  files: number;
  /** What the table lacks and this node cannot export. */
  gaps: LakeGap[];
  /** The UUID in the table's log. */
  id: string;
  /** The URL to give to a query engine. */
  location: string;
  /** The number of its newest commit. */
  version: number;
  /** Number of events on this node that are not exported yet. Counting stops after 20,000 blocks. */
  waiting: number;
};

export type LdapLogin = {
  /** Set session cookies instead of returning the secret. */
  cookie?: boolean;
  /** Device token from an earlier sign-in; with it, failed attempts by others do not rate-limit this client. */
  device?: string | null;
  name: string;
  password: string;
};

/** The settings under `sso.ldap`. */
export type LdapSettings = {
  bind_dn: string | null;
  group_base: string | null;
  offline_sign_in: boolean;
  url: string;
  user_base: string;
  user_filter: string;
};

/** An occurrence of a token secret in an event. The secret itself is not included. */
export type LeakedSecret = {
  /** The `_id` of the event. */
  event: string;
  /** The field that contains the secret. */
  field: string;
  state: LeakedTokenState;
  /** The event time, RFC 3339. */
  time: string;
  /** Token name; empty if no token of this cluster has this secret. */
  token: string;
};

/** `GET /v1/audit/secrets` */
export type LeakedSecrets = {
  /** Why the list may be incomplete; absent if it is complete. */
  partial_reason?: string;
  /** One entry per field that contains a secret, newest event first. */
  secrets: LeakedSecret[];
};

/** Whether a leaked secret is still accepted. `unknown`: No token of this cluster has this secret. */
export type LeakedTokenState = "good" | "expired" | "revoked" | "unknown";

/** Response of `POST /v1/leave`. */
export type Left = {
  /** Whether the remaining members are known to hold every event that it accepted. */
  drained: boolean;
  left: boolean;
  /** Events that only it is known to hold, partly estimated. There may be more if it was not drained. */
  lost_events: number;
  /** The stored secrets that this node could read. */
  secrets_to_rotate?: string[];
  /** What is or may be lost, in words; empty if nothing is. */
  warning: string;
};

/** A session, without its secret. */
export type ListedSession = {
  /** The IP address from which the user signed in; empty if unknown. */
  address: string;
  /** Whether it is the session of this request. */
  current: boolean;
  /** When it ends at the latest, RFC 3339. */
  ends: string;
  id: string;
  /** How the user signed in. */
  method: string;
  /** When the user signed in, RFC 3339. */
  started: string;
  /** What the browser or program called itself; empty if unknown. */
  user_agent: string;
};

/** The data of one server-sent event. */
export type LiveUpdate = {
  changed: Topic[];
};

/** The head of one log. */
export type LogEnd = {
  /** The author's name. */
  author: string;
  /** Number of blocks. */
  blocks: number;
  /** Hash of the last header. */
  hash: string;
  /** The log's id. */
  log: string;
  state: LogState;
};

/** The difference in one log between this node and a peer: `GET /v1/peers/{peer}/lag`. */
export type LogLag = {
  /** The author's name. */
  author: string;
  /** What is being done about the difference, or why replication is stalled. */
  explanation: string;
  /** The log's id. */
  log: string;
  /** Blocks with a body that is missing here. */
  missing_bodies: number;
  /** Blocks held here. */
  ours: number;
  /** Blocks that the peer reported holding. Null if it reported nothing for this log. */
  theirs: number | null;
};

/** How much is logged. Each level includes those before it. */
export type LogLevel = "error" | "warn" | "info" | "debug" | "trace";

/** The body of `PUT /v1/logging`. */
export type LogLevelRequest = {
  /** Seconds after which the modules return to their level at the start; 900 if absent. */
  for_s?: number | null;
  /** The new level. */
  level: LogLevel;
  /** The modules to change; `all` if there are none. */
  modules?: LogModule[];
  /** Keep the level until the node restarts. */
  until_restart?: boolean;
};

/** The response of `/v1/logging`. */
export type LogLevels = {
  /** The filter with which the process started: `RUST_LOG`, or `warn`. */
  default: string;
  /** The levels that were set since, and have not ended. */
  overrides: LogOverride[];
};

/** The response of `GET /v1/logging/lines`. */
export type LogLines = {
  /** Number of earlier lines that are no longer in memory. */
  dropped: number;
  /** The most recent lines, oldest first, without secrets and the text of queries. */
  lines: string[];
};

/** A part of the node with its own log level. */
export type LogModule = "all" | "replication" | "ingest" | "queries" | "notification" | "retention" | "erasure" | "storage" | "http";

/** A level that was set on the running node. */
export type LogOverride = {
  /** Its level. */
  level: LogLevel;
  /** The module. */
  module: LogModule;
  /** When the level ends, RFC 3339. Absent if it lasts until the node restarts. */
  until?: string;
};

/** Whether a log can still grow. `ended`: Its author is no longer a member. `frozen`: It has a fork. */
export type LogState = "open" | "ended" | "frozen";

/** The credentials in a request. */
export type Login = {
  /** One-time code or recovery code, if the account has a second factor. */
  code?: string;
  /** Set cookies instead of returning `session` and `device`. */
  cookie?: boolean;
  /** Device token from an earlier sign-in; with it, failed attempts by others do not rate-limit this client. */
  device?: string | null;
  name: string;
  /** Alternative to `code`: the result of PublicKeyCredential.toJSON(). */
  passkey?: PasskeyCredential | null;
  password: string;
};

/** Response of `POST /v1/placement/losses`. */
export type LossReport = {
  /** Whether a loss was recorded. */
  accepted: boolean;
  /** What no member holds, apart from the losses that were accepted earlier. */
  lost: LostEvents[];
};

/** `POST /v1/placement/losses` */
export type LossRequest = {
  /** Only list what is lost. */
  dry_run?: boolean;
};

/** The lost events of one class that one member took in. */
export type LostEvents = {
  /** The member's name. */
  author: string;
  class: string;
  events: number;
  /** The time of the newest, RFC 3339. */
  newest: string;
  /** The time of the oldest, RFC 3339. */
  oldest: string;
};

/** The signed-in user and their session. */
export type Me = {
  /** Absolute expiry time, RFC 3339. */
  ends: string;
  /** Expiry time unless the session is renewed, RFC 3339. */
  expires: string;
  /** The user's own role and those of the groups. */
  grants: Grant[];
  /** The user's groups, including those from the identity provider. */
  groups: string[];
  /** How the user signed in. */
  method: string;
  /** Whether those allow reading rules, schedules and other shared documents. */
  reads_documents: boolean;
  user: User;
};

/** A member's part of a set of backups. */
export type MemberBackup = {
  /** Lower bound on the number of events of all classes in it. */
  events: number;
  /** When it was made, RFC 3339. */
  made: string | null;
  /** The member's name. */
  name: string;
  /** The member's key. */
  node: string;
  /** The backup's directory on the member's machine. Null if there is none. */
  path: string | null;
  /** Why the member has no backup that counts. Null if it has one. */
  problem: string | null;
};

/** Erasure progress of one member. */
export type MemberErasure = {
  /** Number of events that it did not hold. */
  absent: number;
  /** Number of events that it destroyed. */
  destroyed: number;
  /** Number of events that a legal hold retains there. */
  held: number;
  /** The node name. */
  node: string;
  /** The member was removed, and the row describes its objects in cold storage. */
  removed: boolean;
  /** Whether it has erased the events named so far, but has not searched for further ones. */
  searching: boolean;
  /** When the member finished, or when the wait for it started. */
  since: string;
  state: MemberErasureState;
  /** The id of the lake's table that the row describes instead of a member. */
  table?: string;
  /** What the erasure has not reached there, such as unreadable objects. */
  unreached: string[];
};

/** The progress of an erasure on one member. `held`: It is done except for events under a legal hold. */
export type MemberErasureState = "done" | "held" | "waiting";

/** What a restricted member may have besides its own events. */
export type MemberGrants = {
  /** The classes of other members' events that it may read. */
  classes: string[];
  /** The names of those members; null means all. */
  sites: string[] | null;
  /** The ids of the users who may sign in on it. */
  users: string[];
};

/** A member's part in the placement of a class. */
export type MemberPlacement = {
  /** Why it is assigned no events of other members; null if it can be. */
  excluded: string | null;
  name: string;
  /** Null if it is a site of its own. */
  site: string | null;
};

/** How far the cluster trusts a member. `full`: It may read and change everything. `restricted`: It writes its own events, and receives only what it needs or is granted. */
export type MemberRoleName = "full" | "restricted";

/** Request of `PUT /v1/peers/{peer}/role`. */
export type MemberRoleRequest = {
  /** Replaces all earlier grants. */
  grants?: RequestedGrants;
  role: MemberRoleName;
};

/** A member that may hold events which this node lacks; `behind_events` is null if their number is unknown. */
export type Missing = {
  /** Events known to exist but not held here. Null if unknown. */
  behind_events: number | null;
  /** What `reason` says, for programs; absent for other reasons. */
  kind?: MissingKind;
  /** When the member was last seen, RFC 3339. */
  last_heard: string | null;
  /** The member's name. */
  node: string;
  /** Seal time of the oldest missing block, RFC 3339. */
  oldest_missing: string | null;
  /** Why the data may be missing. */
  reason: string;
};

/** The reasons for missing data that callers treat specially. */
export type MissingKind = "offline" | "archived" | "deleted" | "no_holder" | "lost" | "other";

/** Whether the node accepts events, and if not, why. */
export type ModeCode = "ok" | "no_space" | "store" | "fenced" | "stopping" | "unknown";

/** A request to activate a version of a model. */
export type ModelActivationRequest = {
  /** Activate it even if a member cannot load it, or none has the runner. */
  force?: boolean;
  /** The default is the candidate. */
  version?: number | null;
};

/** The statements of a model that the evidence supports. */
export type ModelAnswer = {
  causes: ModelStatement[];
  /** The number of statements that were removed as unsupported. */
  dropped: number;
  /** Suggestions for a person. Vigil runs none of them. */
  next_steps: ModelStatement[];
  summary: ModelStatement[];
};

/** Where the candidate of a model disagrees with the active version. */
export type ModelComparison = {
  active: number;
  candidate: number;
  /** Events that have a score of both versions. */
  compared: number;
  /** The largest disagreements. */
  examples: ModelDisagreement[];
  max_difference: number | null;
  /** The mean distance between the two scores; null without events. */
  mean_difference: number | null;
  /** Events for which only the active version reaches the threshold. */
  only_active: number;
  /** Events for which only the candidate does. */
  only_candidate: number;
  /** The VQL filter of the disagreements. */
  query: string;
  /** The versions disagree about an event if only one of their scores reaches this. */
  threshold: number;
  /** Events that the candidate has seen, but that lack one of the two scores. */
  unscored: number;
  /** What the queries could not read. */
  warnings: string[];
};

/** How sure a model says it is. */
export type ModelConfidence = "low" | "medium" | "high";

/** An event about which two versions of a model disagree. */
export type ModelDisagreement = {
  /** The score of the active version. */
  active: number;
  /** The score of the candidate. */
  candidate: number;
  id: string;
  message: string;
  /** RFC 3339. */
  time: string;
};

/** The models that score events. */
export type ModelList = {
  /** Sorted by name. */
  models: ModelStatus[];
};

/** What a member does with a model. */
export type ModelNode = {
  /** How many events have passed through its runner. It stays 0 if no pipeline names the plugin. */
  events: number | null;
  name: string;
  /** What is wrong, one sentence each. */
  problems: string[];
  state: ModelNodeState;
};

/** The state of a model on a member. `ready`: It has applied the latest change, and its runner has loaded the versions that score events. `no_runner`: It has applied the latest change, but has no plugin named `models`, and scores nothing. `pending`: It has not applied the latest change yet. `failing`: It lacks a file, cannot load or delete one, or has another problem. `unreachable`: It has not answered. `outdated`: It runs a release without models. */
export type ModelNodeState = "ready" | "no_runner" | "pending" | "failing" | "unreachable" | "outdated";

/** A request to a model that was not sent. */
export type ModelPreview = {
  /** The exact body of the HTTP request, or the input of the local program. */
  body: string;
  /** The redacted question and evidence. */
  data: string;
  /** The system message, which holds no data. */
  instructions: string;
  /** The hash of `body`, as the audit log would record it. */
  sha256: string;
  /** An estimate on the high side. */
  tokens: number;
};

/** A sentence of a model. */
export type ModelStatement = {
  /** Never empty. */
  citations: Citation[];
  /** The model's own estimate, for a cause. */
  confidence?: ModelConfidence;
  /** Plain text. */
  text: string;
};

/** A model, and its state on each member. A deleted one has no versions. */
export type ModelStatus = {
  /** The version that writes `model.NAME.score`. */
  active: number | null;
  /** The version that writes `model.NAME.candidate.score`. */
  candidate: number | null;
  name: string;
  /** The members, by name. A restricted member lists only itself. */
  nodes: ModelNode[];
  /** The version that a rollback activates. */
  previous: number | null;
  versions: ModelVersion[];
};

/** A version of a model. */
export type ModelVersion = {
  /** The column of that output, from 0; null for the last of one or two. */
  column: number | null;
  /** The fields that are the columns of its input, in order. */
  features: string[];
  /** The output that has the score; null for the only one with floating-point numbers. */
  output: string | null;
  /** The hash of its ONNX file. */
  sha256: string;
  version: number;
};

/** A way to mute. `time_interval`: `mute` or `active` of a route. `maintenance`: A window of a status page. */
export type MuteKind = "silence" | "time_interval" | "inhibition" | "maintenance" | "quiet_hours";

/** Something that holds notifications back. */
export type MuteStatus = {
  /** Whether it applies now. */
  active: boolean;
  /** What it holds back. */
  covers: string;
  /** Its start, if it has a fixed one. */
  from: string | null;
  kind: MuteKind;
  /** The silence's id, the interval, the inhibiting incident, the title of the maintenance, or the person. */
  name: string;
  until: string | null;
};

/** An invitation to set a password. */
export type NewInvitation = {
  /** Expiry time, RFC 3339. */
  expires: string;
  /** The secret, which is shown only once. */
  invitation: string;
  /** The page on which the user accepts it. */
  url: string;
  /** The id of the invited user. */
  user: string;
};

export type NewPasskey = {
  /** The result of PublicKeyCredential.toJSON(). */
  credential: PasskeyCredential;
  label?: string;
};

/** The credentials in a request. */
export type NewPassword = {
  /** One-time code or recovery code, if the account has a second factor. */
  code?: string;
  new_password: string;
  /** Alternative to `code`: the result of PublicKeyCredential.toJSON(). */
  passkey?: PasskeyCredential | null;
  password: string;
};

/** Why a notification did not arrive. */
export type NotificationFailure = {
  /** The reason. */
  error: string;
  /** The receiver rejected it, so trying again does not help. */
  refused: boolean;
  /** How often it had been tried by then. */
  tries: number;
};

/** The settings under `sso.oidc`. */
export type OidcSettings = {
  client_id: string;
  device_flow: boolean;
  groups_claim: string;
  issuer: string;
  /** The address to register with the identity provider. */
  redirect_uri: string;
  scopes: string[];
  /** Null if it is chosen from those that the provider supports. */
  token_endpoint_auth_method: string | null;
};

/** The spans of a service with one name and kind. */
export type OperationStatistics = {
  calls: number;
  errors: number;
  kind: string;
  mean_ns: number;
  /** The service has too many names, and this one stands for several. */
  merged: boolean;
  name: string;
  p50_ns: number;
  p95_ns: number;
  p99_ns: number;
  /** Calls per second. */
  rate: number;
  service: string;
};

/** A request to add an override. */
export type OverrideRequest = {
  /** Join those on call. */
  add?: boolean;
  /** The default is now. Without an offset, a time is in the zone of the schedule. */
  from?: string | null;
  /** Who is on call. It may be absent only with `replaces`, which then takes that person off. */
  person?: string | null;
  /** Replace only this person, and only while they are on call. */
  replaces?: string | null;
  /** A time, or a distance from `from` such as `+8h`. */
  to: string;
};

/** The result of changing overrides. */
export type OverridesChanged = {
  /** Those that were added or removed. */
  overrides: ScheduleOverride[];
  /** What may be unintended, such as a new gap. */
  warnings: string[];
  zone: string;
};

/** The pages of a user, a receiver or everybody. */
export type PageCounts = {
  /** Those that were then acknowledged; for a user, by that user. */
  acknowledged: number;
  /** The incidents that they were about. */
  incidents: number;
  /** The longest such time. */
  longest_ms: number | null;
  /** The median time from the first page of an incident to its acknowledgement. */
  median_ms: number | null;
  name: string;
  /** Delivered notifications about firing incidents. */
  pages: number;
};

/** The pages of a period. */
export type PageReport = {
  /** RFC 3339. */
  from: string;
  /** Most pages first. */
  people: PageCounts[];
  receivers: PageCounts[];
  to: string;
  total: PageCounts;
  /** Why pages of the period may be missing. */
  warnings: string[];
};

/** The result of `navigator.credentials.create` or `get`. */
export type PasskeyCredential = {
  id: string;
  response: AuthenticatorResponse;
};

/** A registered passkey. */
export type PasskeyStatus = {
  /** The host name that it is bound to. */
  host: string;
  id: string;
  /** The name chosen by its owner. */
  label: string;
};

/** The credentials in a request. */
export type PasswordProof = {
  /** One-time code or recovery code, if the account has a second factor. */
  code?: string;
  /** Alternative to `code`: the result of PublicKeyCredential.toJSON(). */
  passkey?: PasskeyCredential | null;
  password: string;
};

/** A cause of a member's state. */
export type PeerCause = "reports_removal" | "unknown_to_peer" | "wrong_key" | "connection_replaced" | "clock_off" | "other";

/** A member's replication state, as this node sees it. `catching up`: This node lacks what the member has. `behind`: The member lacks what this node has. `pending`: It waits for approval to join. */
export type PeerState = "this node" | "in step" | "catching up" | "behind" | "connecting" | "offline" | "pending" | "removed";

/** A member, as listed by `GET /v1/peers`. */
export type PeerStatus = {
  /** The addresses that the peer advertises. */
  addresses: string[];
  /** Blocks that this node holds and the peer lacks. */
  ahead_blocks: number | null;
  /** Events that this node holds and the peer lacks. */
  ahead_events: number | null;
  /** Blocks that the peer is known to hold and this node lacks. */
  behind_blocks: number | null;
  /** Events that the peer is known to hold and this node lacks. Estimated from blocks if `behind_exact` is false. Null if unknown. */
  behind_events: number | null;
  /** Whether `behind_events` is exact. */
  behind_exact: boolean;
  /** What `reason` says, for programs, as far as it has a remedy of its own. */
  causes?: PeerCause[];
  /** Estimated seconds until in sync, at the current rate. */
  eta_s: number | null;
  /** Number of protocol violations, by kind. */
  faults: Record<string, number>;
  /** Present if it is restricted. */
  grants?: MemberGrants;
  /** When the peer was last seen, RFC 3339. */
  last_heard: string | null;
  /** Milliseconds since the peer was last seen. */
  last_heard_ms: number | null;
  /** The member's name. */
  name: string;
  /** The member's public key. */
  node: string;
  /** Seal time of the oldest block that is missing here, RFC 3339. */
  oldest_missing: string | null;
  /** Transport and address of the connection: `quic 10.0.0.5:7701`. */
  path: string;
  /** Its profile; empty while it waits for approval. */
  profile: ProfileName | "";
  /** Why the member is not in sync; empty if it is. */
  reason: string;
  /** Bytes received from the peer over the current connection, including block ranges. */
  received_bytes: number;
  /** Its role; empty while it waits for approval, and in the answers of earlier releases. */
  role: MemberRoleName | "";
  /** Round-trip time in milliseconds. */
  rtt_ms: number | null;
  /** Only in the response to its removal or restriction: the stored secrets that it could read. */
  secrets_to_rotate?: string[];
  /** Bytes sent to the peer over the current connection, including block ranges. */
  sent_bytes: number;
  /** When it became a member or requested to join, RFC 3339. */
  since: string | null;
  state: PeerState;
  /** The peer's program version. */
  version: string;
  /** For a `pending` node: the words to compare on both sides. */
  words: string;
};

/** Response of `GET /v1/peers`. */
export type Peers = {
  peers: PeerStatus[];
};

/** `PUT /v1/placement/{class}` */
export type PlacementRequest = {
  /** `site` (the default) or `node`. */
  across?: Spread | null;
  /** The number of members that keep each event, from 2 to 16. */
  copies: number;
  /** Seconds of silence after which another member stands in for a holder. The default is an hour. */
  restore_after_s?: number | null;
};

/** Response of `GET /v1/placement`. */
export type PlacementStatus = {
  /** Logs, metrics and traces. The other classes are always kept everywhere. */
  classes: ClassPlacement[];
};

/** A signature over a plan. It names no person: the executor's file says whose key it is. */
export type PlanSignature = {
  key: string;
  kind: "key";
  signature: string;
} | {
  credential: unknown;
  kind: "passkey";
};

/** An action that a person or a policy asks for. */
export type PlannedRequest = {
  action: HostAction;
  /** An executor applies each id once. */
  id: string;
  /** The highest level that the requester allows. */
  level: ActionLevel;
  /** The policy and its version, or the empty text. */
  policy: string;
  reason: string;
  /** The name of the person who asks, whose approval does not count, or of the workflow. */
  requester: string;
  /** How long the effect lasts. The plan fills in the host's default; without one, it lasts until it is reverted. */
  seconds: number | null;
};

/** The plugins of one node. */
export type PluginList = {
  /** Ordered by name. */
  plugins: PluginStatus[];
};

/** Whether a plugin works. `starting`: It has not answered yet. `running`: It takes requests. `failing`: Its last start or request failed. The node keeps trying. */
export type PluginState = "starting" | "running" | "failing";

/** One plugin. Its counters start with the node, and again when its settings change. */
export type PluginStatus = {
  /** Those of them that it has dropped. */
  dropped: number;
  /** Events that it has produced, transformed or delivered. */
  events: number;
  /** Crashes, exceeded limits, invalid answers and errors that it reported. */
  failures: number;
  /** `input`, `transform` or `output`. */
  kind: string;
  /** Resident memory of its processes. */
  memory_bytes: number;
  name: string;
  /** Why it is failing, or why it runs with outdated data of the node. */
  problem: string | null;
  /** Its quarantine file, while that holds events. */
  quarantine: string | null;
  /** Events that were written to its quarantine file. */
  quarantined: number;
  /** How often its program was started. */
  starts: number;
  state: PluginState;
  /** Events that went on without it, under `on_failure: store`. */
  untransformed: number;
};

/** Who is paged when, if nobody acknowledges. */
export type PolicyPreview = {
  /** The policy in `text` as an object; null for an active policy. */
  content: unknown;
  severity: SeverityName;
  /** The steps of all rounds, and then the last resort. */
  steps: PreviewStep[];
};

/** Request of `POST /v1/oncall/preview`. It has either `policy` or `text`. */
export type PolicyPreviewRequest = {
  /** The time of the first page; now by default. */
  at?: string | null;
  /** The id of an active policy. */
  policy?: string | null;
  /** The severity of the incident; `high` by default. */
  severity?: string | null;
  /** A policy as YAML or JSON. */
  text?: string | null;
};

/** The draft of a postmortem. */
export type Postmortem = {
  markdown: string;
};

/** One page of a preview. */
export type PreviewPage = {
  /** Milliseconds since the first step. */
  after_ms: number;
  /** When it is sent. */
  at: string;
  /** A receiver's channel, or a person with a contact method: `ana/sms`. */
  to: string;
};

/** One step of a preview. */
export type PreviewStep = {
  /** Milliseconds since the first step. */
  after_ms: number;
  /** When it begins. */
  at: string;
  /** Whether it finds nobody for one of its targets, and so pages the last resort and opens an incident. */
  gap: boolean;
  /** Such as `step 1`, `step 1 (round 2)` or `the last resort`. */
  name: string;
  pages: PreviewPage[];
  /** Who is not paged, and why. */
  skipped: string[];
};

/** A problem that the node has found. Most open an incident if they last. */
export type ProblemStatus = {
  /** What is wrong. The same sentence is among the warnings. */
  detail: string;
  /** Whether something has stopped working, as opposed to being about to. */
  failed: boolean;
  /** What an operator does about it. */
  fix: string;
  /** The built-in rule for incidents of its kind, such as `vigil.member.damaged`. */
  rule: string;
};

/** How much of the cluster's data a member stores. `full`: It replicates the events of other members. `edge`: It stores only its own events. */
export type ProfileName = "full" | "edge";

/** Request of `POST /v1/users/{user}/profile`. Omitted fields are unchanged. */
export type ProfileRequest = {
  /** The e-mail address. */
  email?: string | null;
  /** The full name. */
  full_name?: string | null;
  /** The login name. */
  name?: string | null;
};

/** Data at the start of logs that a hold or keep rule protects. */
export type Protected = {
  /** `hold NAME` or `keep NAME`. */
  by: string;
  /** The earliest time of that data, RFC 3339. */
  from: string;
  /** Number of logs whose oldest data it protects. */
  logs: number;
  /** Events that are due for deletion, and stay only because they share a block with protected ones. */
  others: number;
};

/** Who signed an event, and who holds it. */
export type Provenance = {
  /** The name of the node that signed the event. */
  author: string;
  /** Its key. */
  author_key: string;
  /** The number of the block in its log. */
  block: number;
  /** The hash of the block's header, hexadecimal. */
  block_hash: string;
  /** The time of a checkpoint that covers the event, RFC 3339. */
  checkpoint: string | null;
  /** The place of the event in the block. */
  offset: number;
  /** Why they do not hold; empty when they do. */
  problem: string;
  /** Every member, this node first. */
  replicas: ReplicaStatus[];
  /** The signature of the header, hexadecimal. */
  signature: string;
  /** Signature and Merkle path were checked just now. */
  verified: boolean;
  /** The members that confirmed this checkpoint. */
  witnesses: string[];
};

/** The result of a query. */
export type QueryAnswer = {
  /** This node, and the members that it asked for events which it does not hold; absent if it answered alone. */
  answered_by?: string[];
  /** The queried state. Two nodes with the same `frontier` hold the same events; `arrival` is the local sequence number. A complete answer holds every event that a member had sealed by `time`, which is less than five seconds before the query. */
  as_of: AsOf;
  /** False if this node did not read something that it holds (`partial_reason` and `problems` say why), or if the members in `missing` may hold more. Entries of the kind `lost` name a recorded gap, and leave it true. */
  complete: boolean;
  cursor: string | null;
  explain?: Explanation;
  /** Probable mistakes in the query; absent if there are none. */
  hints?: string[];
  missing: Missing[];
  partial_reason?: string;
  problem_count?: number;
  problems?: string[];
  rows: Row[];
  stats?: QueryStats;
};

export type QueryParameters = {
  archive?: boolean;
  class?: Class;
  cursor?: string | null;
  explain?: boolean;
  extra_filters?: string | string[];
  format?: "json" | "ndjson" | "csv";
  from?: string | number;
  lang?: "vql" | "logsql";
  limit?: number;
  /** VQL query; required unless `query` is given */
  q?: string;
  /** The query as a JSON tree, instead of `q` */
  query?: Record<string, unknown>;
  timeout?: string | number;
  to?: string | number;
};

/** The cost of a query. */
export type QueryStats = {
  bytes_read: number;
  candidates: number;
  /** CPU time across all threads, in microseconds. */
  cpu_us: number;
  elapsed_ms: number;
  /** Number of block bodies read. */
  frames_read: number;
  /** Number of rows aggregated from columns, without rebuilding them. */
  rows_by_columns: number;
  rows_matched: number;
  rows_read: number;
  /** Number of index partitions. */
  shelves: number;
  /** Number of index partitions that were skipped. */
  shelves_pruned: number;
};

/** Response of `POST /v1/actions`. */
export type QueuedActions = {
  /** In the order of the request. */
  actions: ActionView[];
};

/** When a user is paged only for severe incidents. */
export type QuietHours = {
  /** The days on which they begin, such as `mon-fri`; defaults to all. */
  days?: string[];
  /** A time of day such as `22:00`. */
  from: string;
  /** The `via` of the methods that are used for milder incidents. */
  methods?: string[];
  to: string;
  /** This severity and higher ones ignore the quiet hours; defaults to `critical`. */
  wake_for?: string | null;
  /** A time zone such as `Europe/Berlin`. */
  zone: string;
};

/** `POST /v1/rebuild`. */
export type RebuildRequest = {
  /** Do not rebuild, but stop waiting for what the last rebuild has not got back. */
  accept_loss: boolean;
};

/** The stage of a rebuild. */
export type RebuildStage = "done" | "none" | "requested" | "failed" | "recovering" | "refilling";

/** The last rebuild: the response of `/v1/rebuild`. */
export type RebuildStatus = {
  /** Whether the damage hid where logs ended, so that events that no peer has may be lost uncounted. */
  ends_unknown: boolean;
  /** Why it failed; otherwise empty. */
  error: string;
  /** Events of all classes that were readable. */
  kept: number;
  /** Those of them that are not back. */
  missing: number;
  /** Blocks whose headers are not back. Their events are not counted in the other fields. */
  missing_blocks: number;
  /** Those of them that were saved as NDJSON when the loss was accepted. */
  saved: number;
  /** The directory of those files, on the node's machine; empty if there are none. */
  saved_to: string;
  /** Readable events that only the damaged store has, because they follow a lost header. */
  set_aside: number;
  stage: RebuildStage;
  /** Events that were not. */
  unreadable: number;
};

export type Receipt = {
  blocks: ReceiptBlock[];
  /** `reached` is 1 if the events are on this node's disk, and 0 if `storage.sync: interval` has not synced them yet. Peers are counted only if `replicas` was given. For a retry at another member, any holder stands for this node. */
  durable: Durable;
  log: string;
};

export type ReceiptBlock = {
  class: Class;
  count: number;
  /** Offset of the first record. */
  first: number;
  /** Hash of the block header. */
  hash: string;
  seq: number;
};

/** Response of `GET /v1/receivers`. */
export type Receivers = {
  /** The kinds of the channels of each. */
  channels: Record<string, string[]>;
  receivers: string[];
};

/** Response to a change of second factors. */
export type RecoveryCodes = {
  /** New recovery codes, which are shown only once; empty if there are no new ones. */
  recovery_codes: string[];
};

/** `GET /v1/redundancy`: counts events of the classes logs, metrics and traces. An event may be in several places. */
export type Redundancy = {
  /** How many are in cold storage. */
  archive: number;
  /** Why cold storage provides no redundancy; empty if it does. */
  archive_problem: string;
  /** How many are in the newest backup. */
  backup: number;
  /** When it was made, RFC 3339. */
  backup_made: string;
  /** Path of the newest backup; empty if none is known. */
  backup_path: string;
  /** Why the backup provides no redundancy; empty if it does. */
  backup_problem: string;
  /** Events whose only known copy is in a damaged or missing cold storage object. */
  damaged: number;
  /** Events on this node's disk, plus those that it moved to cold storage. */
  events: number;
  /** Events that another full member reports holding. */
  members: number;
  /** The earliest time of those, RFC 3339. */
  oldest_only_here: string | null;
  /** Events that would be lost with the disk, because they have no copy or only one on the same disk. */
  only_here: number;
};

/** One rejected line, or a run of events that the node refused. */
export type RejectedLine = {
  /** Line number in the body, or element number if the body is an array, from 1. If the node refused a run of events, the position of its first among the valid events. */
  line: number;
  reason: string;
};

/** Response of `POST /v1/peers/{peer}/reject`. */
export type RejectedPeer = {
  rejected: string;
};

/** Response of `DELETE /v1/peers/{peer}`. */
export type RemovedPeer = {
  /** The addresses that the peer advertises. */
  addresses: string[];
  /** Blocks that this node holds and the peer lacks. */
  ahead_blocks: number | null;
  /** Events that this node holds and the peer lacks. */
  ahead_events: number | null;
  /** Blocks that the peer is known to hold and this node lacks. */
  behind_blocks: number | null;
  /** Events that the peer is known to hold and this node lacks. Estimated from blocks if `behind_exact` is false. Null if unknown. */
  behind_events: number | null;
  /** Whether `behind_events` is exact. */
  behind_exact: boolean;
  /** What `reason` says, for programs, as far as it has a remedy of its own. */
  causes?: PeerCause[];
  /** Whether the remaining members are known to hold every event that it accepted. */
  drained: boolean;
  /** Estimated seconds until in sync, at the current rate. */
  eta_s: number | null;
  /** Number of protocol violations, by kind. */
  faults: Record<string, number>;
  /** Present if it is restricted. */
  grants?: MemberGrants;
  /** When the peer was last seen, RFC 3339. */
  last_heard: string | null;
  /** Milliseconds since the peer was last seen. */
  last_heard_ms: number | null;
  /** Events that only it is known to hold, partly estimated. There may be more if it was not drained. */
  lost_events: number;
  /** The member's name. */
  name: string;
  /** The member's public key. */
  node: string;
  /** Seal time of the oldest block that is missing here, RFC 3339. */
  oldest_missing: string | null;
  /** Transport and address of the connection: `quic 10.0.0.5:7701`. */
  path: string;
  /** Its profile; empty while it waits for approval. */
  profile: ProfileName | "";
  /** Why the member is not in sync; empty if it is. */
  reason: string;
  /** Bytes received from the peer over the current connection, including block ranges. */
  received_bytes: number;
  /** Its role; empty while it waits for approval, and in the answers of earlier releases. */
  role: MemberRoleName | "";
  /** Round-trip time in milliseconds. */
  rtt_ms: number | null;
  /** Only in the response to its removal or restriction: the stored secrets that it could read. */
  secrets_to_rotate?: string[];
  /** Bytes sent to the peer over the current connection, including block ranges. */
  sent_bytes: number;
  /** When it became a member or requested to join, RFC 3339. */
  since: string | null;
  state: PeerState;
  /** The peer's program version. */
  version: string;
  /** What is or may be lost, in words; empty if nothing is. */
  warning: string;
  /** For a `pending` node: the words to compare on both sides. */
  words: string;
};

/** Request body of `POST /v1/peers/{peer}/rename`. */
export type Rename = {
  name: string;
};

/** What a member has reported of an event. */
export type ReplicaState = "held" | "pending" | "unknown" | "not_kept";

/** Whether one member has an event. */
export type ReplicaStatus = {
  /** Its name. */
  name: string;
  /** What it has reported. */
  state: ReplicaState;
  /** It is the node that answers. */
  this_node: boolean;
};

/** A period, compared with the equally long one before it. */
export type Report = {
  /** RFC 3339. */
  from: string;
  /** The active rules whose data has never arrived. */
  rules_without_data: RuleWithoutData[];
  sections: ReportSection[];
  to: string;
  /** What the report may be missing. */
  warnings: string[];
};

/** A pattern, rule or service. */
export type ReportItem = {
  example: string;
  /** The example's page, relative to the web interface. */
  link: string;
  name: string;
  /** The value in the period before; 0 if there was none. */
  previous: number;
  /** The value in each seventh of the period. */
  trend: number[];
  value: number;
};

/** What the values of a section measure. `latency`: The 95th percentile of durations, in nanoseconds. */
export type ReportMeasure = "events" | "incidents" | "pages" | "latency";

/** A ranking within a report. */
export type ReportSection = {
  /** Largest first. */
  items: ReportItem[];
  measure: ReportMeasure;
  title: string;
};

/** The grants in a request. Those that it leaves out are withdrawn. */
export type RequestedGrants = {
  /** Any of `logs`, `metrics`, `traces`, `findings` and `audit`. */
  classes?: string[];
  /** Names or key prefixes of the members to which `classes` applies; null means all. */
  sites?: string[] | null;
  /** Ids, login names or e-mail addresses. */
  users?: string[];
};

/** A node's resource usage. */
export type ResourceStatus = {
  /** Number of control records, which are never removed. */
  control_records: number;
  /** CPU time since the process started. */
  cpu_ms: number;
  /** Number of findings in memory. */
  findings: number;
  /** Number of incidents in memory. */
  incidents: number;
  /** Resident memory. */
  memory_bytes: number;
  /** Number of open files and sockets. */
  open_files: number;
  /** Maximum number of open files and sockets. */
  open_files_limit: number;
  /** Number of erasure requests that are unfinished or lack a receipt on this node. Those that wait only for a legal hold do not count. */
  pending_erasures: number;
  /** Size of the log store. The rest of the data directory is mostly the index. */
  store_bytes: number;
  /** Number of files in the log store. */
  store_files: number;
  /** Number of blocks whose events have not been merged into packs yet. */
  unmerged_blocks: number;
  /** Estimated memory used by the counters of window rules. */
  window_bytes: number;
  /** Memory limit for those counters: `rules.memory`. */
  window_bytes_limit: number;
  /** Bytes written to disk since the process started. */
  written_bytes: number;
};

/** How current the routes, contacts and users of a restricted member are. */
export type RestrictedStatus = {
  /** When it last had all of them, RFC 3339; null if no full member has confirmed that since its start. */
  briefed_at: string | null;
  /** The name of that full member. */
  briefed_by: string | null;
  /** Whether it leaves its notifications to the full members. */
  stands_by: boolean;
};

/** `GET /v1/privacy/retention` */
export type Retention = {
  /** `archive.keep` in seconds, if it is set: the age at which events in cold storage are deleted on all members. */
  archive_keep_s?: number;
  /** Retention status of each class. */
  classes: ClassRetention[];
  /** The rule for downsampling metrics, if there is one. */
  downsample?: DownsampleStatus;
  /** `retention.free_disk` as configured; null if unset. */
  free_disk: string | null;
  /** Rules that keep some events longer. */
  keep: KeepStatus[];
  /** The last action taken to free disk space; empty if none. */
  made_room: string;
  /** Why retention is currently not deleting what the rules require; empty if there is no problem. */
  problem: string;
};

/** An amount of data due for deletion. */
export type RetentionAmount = {
  /** Their size in bytes as ingested. */
  bytes: number;
  /** Number of records. */
  records: number;
};

/** What one incident adds to a score. */
export type RiskPart = {
  /** The confidence of its rule in percent; null if the rule states none, which counts as 100. */
  confidence: number | null;
  /** The id of the incident. */
  incident: string;
  /** Each further incident adds less. */
  points: number;
  severity: SeverityName;
  title: string;
};

/** A score is `points` times `weight`, and at most 100. */
export type RiskReasons = {
  /** The asset that the entity is, if any. */
  asset: Asset | null;
  /** The five incidents that add the most. */
  parts: RiskPart[];
  /** The points of all its incidents. */
  points: number;
  /** 0.5, 1, 1.5 or 2, by the asset's criticality; 1 without one. */
  weight: number;
};

/** The risk of a host, user or other event value that incidents refer to. */
export type RiskStatus = {
  /** Number of incidents within 30 days, regardless of decisions about them. */
  incidents: number;
  /** The name of the label: `host`, or a field by which a rule groups. */
  label: string;
  /** Time of the last evidence. */
  last: string;
  /** Why the score is what it is. */
  reasons?: RiskReasons;
  /** 0 to 100. The worst incident weighs most, and many mild ones never weigh as much as a few severe ones. */
  score: number;
  /** Number of distinct ATT&CK tactics named by the rules of its incidents. */
  tactics: number;
  /** The label's value. */
  value: string;
  /** The highest severity among them. */
  worst: SeverityName;
};

export type Risks = {
  risks: RiskStatus[];
};

/** What a token or a user may do. */
export type RoleName = "reader" | "writer" | "operator" | "admin";

/** `POST /v1/users/{user}/role` */
export type RoleRequest = {
  /** Classes that queries may see, as for a token. */
  classes?: string[] | null;
  /** Filter, as for a token; stored in the control log permanently. */
  filter?: string;
  /** `reader`, `writer`, `operator`, `admin` or `none`. */
  role: "reader" | "writer" | "operator" | "admin" | "none";
};

/** A reason why a notification may not arrive. */
export type RoutingProblem = {
  /** The id of the document, or the name of the user. */
  id: string;
  /** `receiver`, `route`, `policy`, `schedule` or `contacts`. */
  kind: string;
  message: string;
};

/** What one node makes of the on-call documents. */
export type RoutingStatus = {
  /** False while the node cannot read some documents or contacts. */
  complete: boolean;
  problems: RoutingProblem[];
  /** The secrets that the node declares, each with the hosts that it may be sent to. */
  secrets: Record<string, string[]>;
};

/** Values by column name; events have `_time` and `_id`. */
export type Row = Record<string, unknown>;

/** A record that a version was activated or the rule was deactivated. */
export type RuleActivation = {
  /** Time of the change, RFC 3339. */
  at: string;
  /** The name of the node on which it was made. */
  by: string;
  /** The activated version; null if the rule was deactivated. */
  version: string | null;
};

/** `GET /v1/rules/{rule}` */
export type RuleDetails = {
  /** The activation history, newest last. */
  activations: RuleActivation[];
  /** The version in force. */
  active_version: string | null;
  /** The name of the node on which it was edited. */
  by: string;
  /** When it was last edited, RFC 3339. */
  edited: string;
  id: string;
  /** Number of latest versions. More than one is a conflict, which an edit resolves. */
  latest: number;
  /** What a rule about anomalies or outliers still needs before it can fire, such as `12 of 20 windows`. */
  learning?: string;
  /** The severity of its findings; empty if unspecified. */
  level: SeverityName | "";
  /** Why this node cannot use it. */
  problems: RuleFault[];
  /** VQL for the events that the rule matches; absent for a correlation. */
  query?: string;
  /** Whether it runs. */
  state: RuleState;
  /** Its tags, such as techniques of ATT&CK. */
  tags?: string[];
  /** The latest text; null while there are several. */
  text: string | null;
  /** A one-line summary. */
  title: string;
  /** The latest version; null while there are several. */
  version: string | null;
  /** All versions, in causal order. */
  versions: RuleVersion[];
};

/** `PUT /v1/rules/{rule}` */
export type RuleEdit = {
  /** Enable the new version. */
  activate?: boolean;
  /** Full hashes of the versions that the editor read; null for the latest that the node knows. */
  base?: string[] | null;
  /** YAML in Sigma or Vigil's own format. Its `id` must match the path. */
  text: string;
};

/** `POST /v1/rules/{rule}/enable` */
export type RuleEnable = {
  /** The version to enable. Defaults to the latest, if there is only one. */
  version?: string | null;
};

/** An error or warning in a rule text. */
export type RuleFault = {
  /** Column number, from 1. */
  column: number;
  /** Dotted key path; empty for the whole text. */
  field: string;
  /** Line number, from 1. */
  line: number;
  /** What is wrong, and what to do. */
  message: string;
  /** The name of the text. */
  name: string;
};

/** `GET /v1/rules` */
export type RuleList = {
  /** All rules, sorted by id. */
  rules: RuleStatus[];
  /** A hash of the versions in force: nodes with the same hash run the same rules. */
  set: string;
};

/** What a request did with the text of a rule. `read`: The text was only checked. */
export type RuleOutcome = "new" | "edited" | "unchanged" | "read";

/** What a rule does now. `broken`: It is active, but unusable on this node. */
export type RuleState = "active" | "off" | "deleted" | "broken";

/** The current state of a rule. */
export type RuleStatus = {
  /** The version in force. */
  active_version: string | null;
  /** The name of the node on which it was edited. */
  by: string;
  /** When it was last edited, RFC 3339. */
  edited: string;
  id: string;
  /** Number of latest versions. More than one is a conflict, which an edit resolves. */
  latest: number;
  /** What a rule about anomalies or outliers still needs before it can fire, such as `12 of 20 windows`. */
  learning?: string;
  /** The severity of its findings; empty if unspecified. */
  level: SeverityName | "";
  /** Why this node cannot use it. */
  problems: RuleFault[];
  /** Whether it runs. */
  state: RuleState;
  /** Its tags, such as techniques of ATT&CK. */
  tags?: string[];
  /** A one-line summary. */
  title: string;
  /** The latest version; null while there are several. */
  version: string | null;
};

/** A stored rule. */
export type RuleStored = {
  id: string;
  /** The name of its text. */
  name: string;
  /** What happened to it. */
  outcome: RuleOutcome;
  /** The version of this text. */
  version: string;
};

/** A text that holds a rule, or several that belong together. */
export type RuleText = {
  /** Full hashes of the versions that the editor read; null for the latest that the node knows. */
  base?: string[] | null;
  /** The name used in error messages, such as a file path. */
  name?: string;
  /** YAML in Sigma or Vigil's own format. */
  text?: string;
};

/** A version of a rule. */
export type RuleVersion = {
  /** Time of the edit, RFC 3339. */
  at: string;
  /** The versions that this edit was based on. */
  base: string[];
  /** The name of the node on which it was edited. */
  by: string;
  /** No later edit is based on this version. */
  latest: boolean;
  /** The text; empty if this version deletes the rule. */
  text: string;
  /** The version's hash. */
  version: string;
};

/** A rule that cannot match anything that the cluster has. */
export type RuleWithoutData = {
  /** The id of the rule, or of its file. */
  id: string;
  reason: string;
  title: string;
};

/** Something that was checked and is not the cause. */
export type RuledOut = {
  claim: Claim;
  signal: ExplainSignal;
};

/** `POST /v1/rules`, `POST /v1/lint/rules` */
export type RulesRequest = {
  /** Enable the stored rules. */
  activate?: boolean;
  rules: RuleText[];
};

/** The outcome of storing or linting rule texts. */
export type RulesStored = {
  /** Errors in the rejected texts. */
  refused: RuleFault[];
  /** The stored rules, in request order. */
  stored: RuleStored[];
  /** Constructs that are valid but may be unintended. */
  warnings: RuleFault[];
};

/** `POST /v1/switch/rules` */
export type RulesSwitch = {
  /** The ids of the rules to deactivate. */
  disable?: string[];
  /** The ids of the rules whose latest version is to be activated. */
  enable?: string[];
};

/** The answer to a question. */
export type RunAnswer = {
  /** One of the choices. */
  answer: string;
  /** The id of the step that asks. If the run has moved on, the answer is refused. */
  step?: string | null;
};

/** Response of `GET /v1/workflows/runs`. */
export type RunList = {
  /** Whether more runs match than the limit allowed. */
  more: boolean;
  runs: WorkflowRun[];
};

/** A question that awaits its answer. */
export type RunQuestion = {
  choices: string[];
  /** The id of its step. */
  step: string;
  text: string;
  /** When the step fails without an answer. */
  until: string;
};

/** Starts an active workflow, whatever its conditions say. */
export type RunRequest = {
  /** The id of an incident, or a prefix of it. */
  incident?: string | null;
  workflow: string;
};

/** How far a run has come. `asking`: It waits for a person's answer. `partial`: It has reached its end, but a step has failed. `declined`: A person has answered no. */
export type RunState = "running" | "asking" | "succeeded" | "partial" | "failed" | "declined" | "cancelled";

/** One step of a run or of a dry run. */
export type RunStep = {
  /** When it got this state. */
  at: string | null;
  attempts: number;
  /** The person or member; may be empty. */
  by: string;
  /** Its id, with `(revert)` or `(follow-up)` for those. */
  name: string;
  /** What later steps can use, such as `rows` of a query or `url` of a ticket. */
  output: Record<string, unknown>;
  state: StepState;
  /** What it has done, or why it has failed. */
  summary: string;
};

/** A request to import a schedule. */
export type ScheduleImportRequest = {
  /** Save nothing. */
  dry_run?: boolean;
  /** The texts of iCalendar files, of responses from PagerDuty or Grafana OnCall, or of one schedule in YAML or JSON. */
  files?: string[];
  /** New names for people, by their names in the files. */
  people?: Record<string, string>;
  /** Replace a schedule that exists. The overrides that were added to it are kept. */
  replace?: boolean;
  /** The name or id of the schedule, if the files have several. */
  select?: string | null;
  /** The zone of the schedule, and of times without one. */
  zone?: string | null;
};

/** The result of an import. */
export type ScheduleImported = {
  schedule: ScheduleStatus;
  /** The document as YAML. */
  text: string;
  /** What was left out or assumed, and the first gap. */
  warnings: string[];
};

/** All schedules. */
export type ScheduleList = {
  /** Everybody who is on call in any of them, sorted. */
  on_call: string[];
  /** Sorted by id. */
  schedules: ScheduleStatus[];
};

/** An exception to a schedule. */
export type ScheduleOverride = {
  /** The person joins those on call. */
  add: boolean;
  from: string;
  id: string;
  /** Null for nobody. */
  person: string | null;
  /** The only person who is replaced. */
  replaces: string | null;
  to: string;
};

/** A time in which the same people are on call, cut to the range that was examined. */
export type ScheduleShift = {
  from: string;
  /** Sorted; empty in a gap. */
  on_call: string[];
  /** The first instant after it. */
  to: string;
};

/** A schedule during a range of time. */
export type ScheduleShifts = {
  /** The overrides that touch the range, in the order in which they are applied. */
  overrides: ScheduleOverride[];
  /** Everybody whom the schedule names at any time. */
  people: string[];
  /** The whole range, including gaps. */
  shifts: ScheduleShift[];
  zone: string;
};

/** A schedule at one instant, with a look at the 14 days after it. */
export type ScheduleStatus = {
  /** The parts that disconnected sites changed in contradicting ways. The newest edit counts. */
  conflicts: string[];
  /** Why this node cannot use the schedule. Nobody is on call then. */
  error: string | null;
  /** It is meant to cover only some hours. */
  expect_gaps: boolean;
  /** The current or next time in which nobody is on call. */
  gap: ScheduleShift | null;
  id: string;
  /** Its name, or else its id. */
  name: string;
  /** The shift after the next change. */
  next: ScheduleShift | null;
  /** Sorted; empty in a gap. */
  on_call: string[];
  /** Why pages would not arrive, for the people of those shifts in which nobody can be paged. */
  unreachable?: string[];
  zone: string;
};

/** The state of scraping. */
export type ScrapeStatus = {
  /** Number of files and addresses that yield no targets because of an error. */
  discovery_problems: number;
  /** Those whose last scrape failed, on whichever node. */
  down: number;
  /** Those of which this node could not store all samples. */
  not_stored: number;
  /** Those that this node leaves to another. */
  standby: number;
  /** Number of targets in this node's settings. */
  targets: number;
};

/** A part of a text that a scrubbing rule masks. */
export type ScrubFinding = {
  /** The field; null unless the text is an event. */
  field: string | null;
  /** Offset of the first masked byte. */
  from: number;
  /** The switch that turns the rule on, such as `tokens`. */
  kind: string;
  /** The switch and the rule within it, such as `tokens/github`. */
  rule: string;
  /** Offset after the last masked byte. */
  to: number;
  /** The replacement. */
  with: string;
};

/** A text on which to try the scrubbing rules. */
export type ScrubRequest = {
  /** The text is one JSON event, so that the rules for fields apply. */
  event?: boolean;
  /** Source whose rules apply; defaults to the rules of /v1/ingest. */
  source?: string | null;
  /** Use the `strict` preset instead of the node's settings. */
  strict?: boolean;
  /** What is scrubbed. */
  text: string;
};

/** What the scrubbing rules of a source make of a text. */
export type ScrubTest = {
  /** False if the source does not scrub. */
  enabled: boolean;
  /** What was masked. */
  findings: ScrubFinding[];
  /** The text with its secrets masked. */
  text: string;
};

/** The second factors with which an account can answer. */
export type SecondFactors = {
  /** Options for PublicKeyCredential.parseRequestOptionsFromJSON; null if it has no passkey for this node. */
  passkey: unknown;
  /** The account has an authenticator app. */
  totp: boolean;
};

/** The result of storing or erasing a secret. */
export type SecretChange = {
  /** Where it may be sent from now on. */
  destinations: string[];
  /** The id of the erasure that destroys the previous value on all members, if there was one. */
  erasure: string | null;
  name: string;
  warnings: string[];
};

/** Response of `GET /v1/secrets`. */
export type SecretList = {
  /** Whether `fleet.delegate` lets this node send with stored secrets. */
  delegated: boolean;
  secrets: SecretStatus[];
  warnings: string[];
};

/** Request of `PUT /v1/secrets/{name}`. */
export type SecretRequest = {
  /** The receiver that it is for. By default, those that use it now, or else the only one that names it. */
  receiver?: string | null;
  /** The YAML with which that receiver is about to be saved. By default, its active version. */
  text?: string | null;
  value: string;
};

/** A stored secret, without its value. */
export type SecretStatus = {
  /** Where it may be sent. A path that is itself secret is shown as `***`. */
  destinations: string[];
  /** When its value was entered. */
  entered: string;
  /** The removed or restricted members that could read its value. If there are any, rotate it. */
  exposed_to: string[];
  name: string;
  /** Whether this node uses the secret of the same name in its own file instead. */
  overridden: boolean;
  /** The active receivers that use it. */
  receivers: string[];
  /** The active receivers that name it but cannot use it, because their destination differs or is unknown. */
  refused_receivers: string[];
};

/** The facts about one node that the hardening checklist asks for. */
export type SecurityStatus = {
  /** The setting `fleet.enabled`. */
  accepts_fleet_settings: boolean;
  /** Whether `storage.encryption.key_file` is set. */
  encrypted: boolean;
  /** Whether the API listens only on loopback. */
  loopback: boolean;
  /** The setting `accounts.max_offline`, in seconds. */
  max_offline_s: number | null;
  /** The plugins, which run as the node's user. */
  plugins: string[];
  /** The setting `web.public_url`. */
  public_url: string | null;
  /** Whether local programs need a token or an account too. */
  requires_credentials: boolean;
  /** Whether the process runs as root. */
  runs_as_root: boolean;
  /** Whether `accounts.second_factor` is `required`. */
  second_factor_required: boolean;
  /** The names in `alerts.secrets` that may be sent to any path of a host. */
  secrets_without_path: string[];
  /** Whether the API is served over TLS. */
  tls: boolean;
  /** The sources that do not scrub. */
  unscrubbed_sources: string[];
};

/** `POST /v1/subscriptions/{name}/seek` */
export type SeekRequest = {
  /** `start`, `now`, a time such as `2h` or a timestamp, or `set-aside` to deliver the events again that were set aside. */
  to: string;
};

/** The link to `vigil-sensor`. `connecting`: The node waits for its first report. `connected`: It delivers. `absent`: It does not run or answer, so the node polls. `off`: The settings do without it. */
export type SensorState = "connecting" | "connected" | "absent" | "off";

/** State of a node's metrics. */
export type SeriesStatus = {
  /** Series that were written through this node in this hour or the last. */
  active: number;
  /** The setting `metrics.max_series`. */
  active_limit: number;
  /** Size of the files of the series index. */
  index_bytes: number;
  /** Blocks that the series index has yet to read, or to read again. */
  index_lag_blocks: number;
  /** Memory of the recent samples that are in no file of the series index yet. */
  index_memory_bytes: number;
  /** Samples and exemplars of all members in the series index, including repeated ones. */
  indexed_samples: number;
  /** Samples that this node has refused since the process started. */
  refused_samples: number;
  /** Samples that this node has written to its log since the process started. */
  written_samples: number;
};

/** The calls of one service to another, with the durations that the server measured, or else the client. */
export type ServiceEdge = {
  calls: number;
  client: string;
  /** Empty, `messaging_system` or `database`. */
  connection_type: string;
  errors: number;
  mean_ns: number;
  p50_ns: number;
  p95_ns: number;
  p99_ns: number;
  /** Calls per second. */
  rate: number;
  server: string;
};

/** Services, their operations and the calls between them, for the spans that started in a time range. */
export type ServiceMap = {
  /** False if this node could not read all of its spans, or the members in `missing` may hold more. */
  complete: boolean;
  edges: ServiceEdge[];
  /** The start of the range, rounded down to 15 seconds. RFC 3339. */
  from: string;
  missing: Missing[];
  operations: OperationStatistics[];
  services: ServiceStatistics[];
  /** The end of the range, rounded up to 15 seconds. RFC 3339. */
  to: string;
  warnings: string[];
};

/** A service. Its calls are its spans of kind server or consumer, and those that have no parent within the service. */
export type ServiceStatistics = {
  calls: number;
  errors: number;
  mean_ns: number;
  p50_ns: number;
  p95_ns: number;
  p99_ns: number;
  /** Calls per second. */
  rate: number;
  service: string;
  spans: number;
};

/** The sessions of a user that have not been ended. */
export type SessionList = {
  /** Newest first. Renewals are not recorded, so a session that has expired unused is listed until its end. */
  sessions: ListedSession[];
  /** Why the list may be incomplete or outdated. */
  warnings: string[];
};

/** How long a node may accept a session that was revoked on another. */
export type SessionStatus = {
  /** Seconds for which this node may accept a session that a member in `unheard` has revoked; 0 if no member is offline. */
  exposure_s: number;
  /** Seconds for which a session is valid unless it is renewed. */
  idle_s: number;
  /** Maximum lifetime of a session, in seconds. */
  max_s: number;
  /** The members that are offline. */
  unheard: string[];
  /** Since when they are offline, RFC 3339. Null if one has not been seen since this node started. */
  unheard_since: string | null;
};

export type SetupRequest = {
  email?: string;
  full_name?: string;
  name: string;
  password: string;
};

/** How urgent a finding or an incident is. */
export type SeverityName = "informational" | "low" | "medium" | "high" | "critical";

/** A new or renewed session. */
export type SignInAnswer = {
  /** After a sign-in with a password: the token to send with the next one. Absent if it is in a cookie. */
  device?: string;
  /** Absolute expiry time, RFC 3339. */
  ends: string;
  /** Expiry time unless the session is renewed, RFC 3339. */
  expires: string;
  /** New recovery codes, which are shown only once. */
  recovery_codes?: string[];
  /** The session secret, sent like a token's secret. Absent if the session is in a cookie. */
  session?: string;
  /** The id of the user. */
  user: string;
  /** Present if the session lacks rights that the user's groups at the identity provider would give. */
  warning?: string;
};

/** Response of `POST /v1/auth/logout`. */
export type SignedOut = {
  signed_out: boolean;
};

/** The current state of a silence. */
export type Silence = {
  /** The author. */
  by: string;
  /** When it was created or ended. */
  changed: string;
  /** The reason for the silence. */
  comment: string;
  /** Who ended it early. */
  expired_by: string | null;
  /** Start time. */
  from: string;
  id: string;
  /** Whether workflows still start for the silenced incidents, and so block attackers and open tickets. */
  run_workflows?: boolean;
  state: SilenceState;
  /** It covers incidents that pass all of these label tests, each written as `host="web1"`, `!=`, `=~` or `!~`. */
  tests: string[];
  /** End time; if it was ended early, the time of that. */
  until: string;
  /** Why it may not last as long as it says; only in the answer to its creation. */
  warning?: string;
};

/** `POST /v1/silences` */
export type SilenceRequest = {
  /** The author, if the token is not that person's own. */
  by?: string | null;
  /** The reason for the silence. */
  comment: string;
  /** Start time, RFC 3339 or `now+2h`. Defaults to now. */
  from?: string | null;
  /** Whether workflows still start for the silenced incidents, and so block attackers and open tickets. */
  run_workflows?: boolean;
  /** Label matchers, such as `host="web1"`, with `=`, `!=`, `=~` or `!~`; an incident must match all of them. */
  tests: string[];
  /** End time, as `now+2h` or a timestamp. */
  until: string;
};

/** Whether a silence applies. `pending`: It has not begun. */
export type SilenceState = "pending" | "active" | "expired";

/** Response of `GET /v1/silences`. */
export type Silences = {
  /** What else holds notifications back. */
  mutes: MuteStatus[];
  silences: Silence[];
};

/** An earlier incident that resembles this one. */
export type SimilarIncident = {
  /** When it began. */
  from: string;
  id: string;
  /** The note with which a person resolved it, or else the last note that a person left. */
  resolution: string | null;
  /** From 0 to 1. */
  similarity: number;
  title: string;
};

/** Counters of one source since the process started. */
export type SourceStatus = {
  /** Bytes received, after decompression. */
  bytes: number;
  /** The input type: `loki`, `syslog`, `file`, … */
  door: string;
  /** Number of events dropped, by pipeline stage. */
  dropped: Record<string, number>;
  /** Whether the source accepts input. */
  enabled: boolean;
  /** Number of events stored. */
  events: number;
  /** Delay of the last event in milliseconds; negative if the sender's clock is ahead. */
  lag_ms: number;
  /** Arrival time of the last event, RFC 3339; empty before the first. */
  last: string;
  /** Most recent error; empty if there was none. */
  last_error: string;
  /** Time of the most recent error, RFC 3339. */
  last_error_at: string;
  /** Start of the input that could not be parsed, scrubbed. */
  last_error_sample: string;
  /** Addresses that it listens on besides the HTTP port, as written in the settings. */
  listen: string[];
  /** The source's name. */
  name: string;
  /** Number of events stored as plain text because they did not match their format. */
  parse_errors: number;
  /** Number of input items that produced no event. */
  rejected: number;
  /** Number of datagrams and connections that could not be accepted. */
  turned_away: number;
  /** Whether it stores the lines of agents unparsed, which a new installation does not; absent if false. */
  unparsed_lines?: boolean;
};

export type Span = {
  end: number;
  start: number;
};

/** Something that happened during a span. */
export type SpanEvent = {
  attributes: Record<string, unknown>;
  name: string;
  /** The time since the start of the trace. */
  offset_ns: number;
  /** RFC 3339. */
  time: string;
};

/** A reference to a span other than the parent. */
export type SpanLink = {
  attributes: Record<string, unknown>;
  span_id: string;
  trace_id: string;
};

/** The library that recorded a span. */
export type SpanScope = {
  attributes: Record<string, unknown>;
  name: string;
  version: string;
};

/** What the copies of an event must not share. */
export type Spread = "site" | "node";

/** The test result of one method. */
export type SsoCheck = {
  /** What was found, or what is wrong. */
  detail: string;
  method: SsoMethod;
  /** Whether it works, as far as can be tested without a user. */
  ok: boolean;
  /** Settings that may be wrong, although the provider has not refused them. */
  warnings?: string[];
};

/** A method of single sign-on. */
export type SsoMethod = "oidc" | "ldap" | "certificate";

/** The methods of single sign-on that are set up. */
export type SsoMethods = {
  certificate: boolean;
  ldap: boolean;
  oidc: boolean;
};

/** Response of `POST /v1/sso/test`. */
export type SsoReport = {
  /** One entry per configured method. */
  checks: SsoCheck[];
};

/** The settings of single sign-on, without secrets. A method that is not set up is null. */
export type SsoSettings = {
  certificate: CertificateSettings | null;
  ldap: LdapSettings | null;
  oidc: OidcSettings | null;
};

export type SsoTestRequest = {
  /** Look up this user and return their groups. */
  ldap_user?: string | null;
};

/** A node's identity and health: the response of `GET /v1/status`. */
export type Status = {
  /** Better defaults that this installation does not have yet, one sentence each; absent if there are none. */
  advice?: string[];
  /** Scheduled backups; absent without `backup.to`. */
  backup?: BackupSchedule;
  /** The certificates that listeners present; absent if there are none. */
  certificates?: CertificateStatus[];
  /** The cluster's id. */
  cluster: string;
  /** The settings file that takes precedence; absent if there is none. */
  config_file?: string;
  /** Path of the data directory. */
  data_dir: string;
  /** The items of its `fleet.delegate`; absent in older releases. */
  delegated?: string[];
  /** What the input `host` can see; absent without such a source. */
  host?: HostStatus;
  /** State of the index. */
  index: IndexStatus;
  /** Ingest counters since the process started. */
  ingest: IngestStatus;
  /** The log that the node writes: `node.epoch`. */
  log: string;
  /** `ok`, `no space: …`, `store: …` or `stopping`. */
  mode: string;
  /** What `mode` says, for programs. */
  mode_code: ModeCode;
  /** The node's name. */
  name: string;
  /** The node's id. */
  node: string;
  /** The problems that the node has found, each with its fix; absent if there are none. */
  problems?: ProblemStatus[];
  /** Resource usage of the process. Older nodes do not report it. */
  resources: ResourceStatus;
  /** Present if this node is a restricted member. */
  restricted?: RestrictedStatus;
  /** Scraping of metrics; absent without jobs in the setting `scrape`. */
  scraping?: ScrapeStatus;
  /** How the node is hardened. Older nodes do not report it. */
  security?: SecurityStatus;
  /** Series and their index; absent if the node has no metrics. */
  series?: SeriesStatus;
  /** How long the node may accept a revoked session. Absent while there are no users. */
  sessions?: SessionStatus;
  /** Why the last change of the settings was not applied; absent if it was. */
  settings_problem?: string;
  /** Start time of the process, RFC 3339. */
  started: string;
  /** State of the log store. */
  storage: StorageStatus;
  /** Absent if the node has no spans. */
  traces?: TraceStatus;
  /** Seconds since the process started. */
  uptime_s: number;
  /** Program version. */
  version: string;
  /** Conditions that need an operator's attention, one sentence each. */
  warnings: string[];
};

/** A component of a status page. */
export type StatusPageComponent = {
  /** 90 days, the oldest first. Empty for a component that is set by hand. */
  days: StatusPageDay[];
  description: string;
  /** Empty if it is in no group. */
  group: string;
  name: string;
  state: StatusPageState;
  /** Percent of the observed time, without maintenance; null if it was never observed. */
  uptime: number | null;
};

/** One day of a component, in the zone of its page. */
export type StatusPageDay = {
  /** Such as `2026-01-31`. */
  date: string;
  /** The part of that time in which one of its checks was down. */
  down_minutes: number;
  /** The time in which it was observed, outside maintenance. */
  observed_minutes: number;
  state: StatusPageState;
};

/** Response of the routes that remove a notice or a subscriber. */
export type StatusPageErasure = {
  /** The id of the erasure that destroys it on every member; null if an earlier one does. */
  request: string | null;
};

/** How badly an incident affects its components. */
export type StatusPageImpact = "degraded" | "partial_outage" | "major_outage";

/** Response of `GET /v1/status-pages`. */
export type StatusPageList = {
  pages: StatusPageOverview[];
};

/** An incident or a maintenance window. */
export type StatusPageNotice = {
  components: string[];
  /** The days after which maintenance repeats. `from` and `until` are then those of its current or next window. */
  every_days?: number;
  from: string;
  id: string;
  stage: StatusPageStage;
  /** `maintenance`, or the impact of an incident: the current one while it is open, and then the worst. */
  state: StatusPageState;
  title: string;
  /** Null for an open incident. */
  until: string | null;
  /** The newest first. */
  updates: StatusPageUpdate[];
};

/** A published page. */
export type StatusPageOverview = {
  /** Whether the page offers subscriptions by e-mail. */
  has_mail: boolean;
  id: string;
  /** The number of mails that no member has sent yet. */
  mails_waiting: number;
  /** What needs attention, as this node sees it. */
  problems: string[];
  /** The number of confirmed subscribers. */
  subscribers: number;
  /** What the public sees. */
  view: StatusPageView;
};

/** How far the work has come. The first four are for incidents, and the others for maintenance. */
export type StatusPageStage = "investigating" | "identified" | "monitoring" | "resolved" | "scheduled" | "in_progress" | "completed" | "cancelled";

/** The state of a component, a day or a page, from best to worst. */
export type StatusPageState = "operational" | "no_data" | "maintenance" | "degraded" | "partial_outage" | "major_outage";

/** An update of a notice. */
export type StatusPageUpdate = {
  at: string;
  id: string;
  stage: StatusPageStage;
  text: string;
};

/** A status page, as the public sees it. */
export type StatusPageView = {
  /** The minute that it describes. */
  as_of: string;
  components: StatusPageComponent[];
  description: string;
  /** The open incidents, the newest first. */
  incidents: StatusPageNotice[];
  /** The server has no current measurements of some components. */
  lacks_measurements: boolean;
  /** Current and planned maintenance, the earliest first. */
  maintenance: StatusPageNotice[];
  /** The server is out of touch with the others, so newer updates may exist. */
  may_lack_updates: boolean;
  /** What has ended in the last 90 days, the newest first. */
  past: StatusPageNotice[];
  state: StatusPageState;
  /** The zone in which days begin. */
  timezone: string;
  title: string;
  url: string;
};

/** Request of `POST /v1/status-pages/{page}/updates`. An update of a notice keeps whatever it leaves out. */
export type StatusUpdateRequest = {
  /** The names of the affected components. Maintenance without any affects all. */
  components?: string[] | null;
  /** After how many days maintenance repeats, like `7d`, until it is completed or cancelled. */
  every?: string | null;
  /** The start of maintenance, as RFC 3339 or like `now+2h`; now for a new notice. */
  from?: string | null;
  /** Only for incidents; `partial_outage` for a new one. */
  impact?: StatusPageImpact | null;
  /** The id of the notice to update, or a prefix of it. Without it, a new notice is opened. */
  notice?: string | null;
  /** Send no mail about this update. */
  quiet?: boolean;
  /** A new incident is `investigating`, and new maintenance is `scheduled`. */
  stage?: StatusPageStage | null;
  /** Plain text for the public. */
  text?: string;
  /** Required for a new notice. */
  title?: string | null;
  /** The end of maintenance. It makes a new notice one of maintenance. */
  until?: string | null;
};

/** How far a step has come. */
export type StepState = "pending" | "running" | "retrying" | "waiting" | "done" | "skipped" | "failed" | "declined";

/** State of the log store. */
export type StorageStatus = {
  /** The latest local sequence number. */
  arrival: number;
  /** Number of stored blocks. */
  blocks: number;
  /** Torn blocks that were truncated at the last start. */
  cut: string[];
  /** Size of log and index on disk. */
  disk_bytes: number;
  /** `off`, or `on` with the progress of encrypting existing data. */
  encryption: string;
  /** Number of stored events of class logs. */
  events: number;
  /** `storage.max_disk`. */
  max_disk: number | null;
  /** The setting `storage.sync`. */
  sync: SyncMode;
};

/** An address that is stored for a status page. */
export type Subscriber = {
  address: string;
  confirmed: boolean;
  id: string;
  page: string;
  /** When it was confirmed, or else requested. */
  since: string;
};

/** Response of `GET /v1/status-pages/{page}/subscribers`. */
export type SubscriberList = {
  subscribers: Subscriber[];
  /** The number of subscriptions, to any page, that this node cannot read. */
  unreadable: number;
};

/** A named consumer and its progress. */
export type Subscription = {
  /** Number of acknowledged events. */
  acknowledged: number;
  /** The time of the last acknowledgement. */
  acknowledged_at: string | null;
  /** A class of events, or `incidents`. */
  class: string;
  created_at: string;
  created_by: string;
  /** Number of gaps that its readers have acknowledged. */
  gaps: number;
  /** Number of events that readers hold and have not acknowledged. */
  in_flight: number;
  /** Number of blocks that it has yet to pass, whether or not they match; for incidents, the number of changes. */
  lag_blocks: number;
  /** The age of the oldest of them. */
  lag_seconds: number;
  name: string;
  /** Why some events cannot be delivered at present. */
  problem: string | null;
  query: string;
  /** Number of readers that are connected to this node. */
  readers: number;
  /** The ids of the events that were set aside. */
  set_aside: string[];
  /** After how many failures an event is set aside; null for never. */
  set_aside_after: number | null;
};

/** Events that a reader of a subscription must acknowledge. There may be none if there are gaps. */
export type SubscriptionBatch = {
  /** Its id, for the acknowledgement. */
  batch: string;
  events: Row[];
  gaps: SubscriptionGap[];
};

/** Events that a subscription will never deliver. */
export type SubscriptionGap = {
  /** The name of the node that ingested them. */
  author: string;
  /** At most this many are missing; null if that is unknown, or the reader's scope has a filter. */
  events: number | null;
  /** What happened, as a sentence. */
  message: string;
  reason: GapReason;
};

/** `GET /v1/subscriptions` */
export type SubscriptionList = {
  /** The name of the node that has answered. */
  node: string;
  subscriptions: Subscription[];
};

/** `PUT /v1/subscriptions/{name}` */
export type SubscriptionRequest = {
  /** A class of events, or `incidents`. Defaults to the stored class, or to `logs` for a new name. */
  class?: string | null;
  /** Whether a new subscription starts with the oldest event, and not at the present. */
  from_start?: boolean;
  /** VQL, with pipes that process one event at a time. Defaults to the stored query, or to `*` for a new name. */
  query?: string | null;
  /** Sets an event aside once readers have failed on it this many times; 0 for never. Defaults to the stored number, or to never for a new name. */
  set_aside_after?: number | null;
};

/** A service, dependency or host where the problem may have started. */
export type Suspect = {
  /** From 0 to 1: how often suspects on these grounds were the cause in recorded outages. */
  confidence: number;
  /** The evidence of all its findings. */
  evidence: string[];
  /** The decisive one comes first. */
  findings: ExplainFinding[];
  grounds: ExplainGrounds;
  /** Present if its events name no service, or if the problem is confined to this host. */
  host?: string;
  /** The service, or a database or outside service that is known only from the calls to it. */
  service?: string;
  /** The database that keeps this service waiting, without being slow for others. */
  waiting_for?: string;
};

/** A request to swap one shift of each of two people. */
export type SwapRequest = {
  /** Selects the shift of `person` at this time, or else the next. The default is now. */
  at?: string | null;
  other: string;
  /** Likewise for `other`. */
  other_at?: string | null;
  person: string;
};

/** When a node syncs events to its disk. `always`: Before it acknowledges them. `interval`: At regular times, after it has acknowledged them. */
export type SyncMode = "always" | "interval";

/** The response body. */
export type Synced = {
  /** Number of members currently connected. */
  connected: number;
  /** Absent if this node holds every event of which it knows, or if `peer` is given. */
  holders?: HolderCheck;
  in_step: boolean;
  missing: Missing[];
};

/** One entry in an incident's timeline. */
export type TimelineEntryStatus = {
  /** Detail for `what`: `until 2026-…`, `to anna`, or a receiver's name; may be empty. */
  about: string;
  /** The time of the entry. */
  at: string;
  /** The person, or the node if it acted automatically; empty for evidence. */
  by: string;
  /** With `telling`: the last recorded failure of this attempt. With `told`: that it has reached no one. */
  failed?: NotificationFailure;
  /** Up to 20 other incidents in the notification; absent if there are none. */
  grouped?: string[];
  /** The attached note. */
  note: string;
  /** Notification id. This and the following fields occur only with `telling` and `told`. */
  notice?: string;
  /** The intended receiver; `about` names the channel that was used. */
  receiver?: string;
  /** Number of earlier notifications in its thread. */
  repeat?: number;
  /** The incident status that the notification reports. */
  status?: string;
  /** With `told`: the provider has accepted it, but has not said that it was delivered. */
  unconfirmed?: boolean;
  what: TimelineEvent;
};

/** What happened in an entry of an incident's timeline. `ended`: It has ended without anybody's decision. `about` gives the reason. `action`: A response action was requested or decided, or has changed its state. `escalated`: A node took a step of an escalation policy. `note` names the members that it was cut off from. `telling`: A notification is being sent. `told`: A notification was delivered. `workflow`: A run of a workflow has started, taken a step or ended. */
export type TimelineEvent = "began" | "evidence" | "acknowledged" | "unacknowledged" | "resolved" | "ended" | "reopened" | "assigned" | "noted" | "action" | "escalated" | "telling" | "told" | "workflow";

/** Request of `POST /v1/tokens`, validated by [`TokenRequest::read`]. */
export type TokenRequest = {
  /** Classes that the token may query and write. By default it writes all, and queries all except `control` and, for a reader of a new cluster, `audit`. With a filter it queries only `logs` by default, because a filter such as `NOT team:red` would match every audit event. */
  classes?: Class[] | null;
  /** VQL filter without pipes, applied to each of the token's queries. Relative times such as `_time:7d` are evaluated on each request. */
  filter?: string;
  /** Validity in seconds. If absent, the token never expires. */
  for_s?: number | null;
  /** The token's name. */
  name: string;
  /** The role that it grants. */
  role: RoleName;
};

/** Whether a token is accepted. */
export type TokenState = "good" | "expired" | "revoked";

/** A token as listed. The secret is shown only once, on creation. */
export type TokenStatus = {
  /** Classes that it may query. */
  classes: string[];
  /** Creation time, RFC 3339. */
  created: string;
  /** Expiry time, RFC 3339. */
  expires: string | null;
  /** Filter applied to each of its queries. */
  filter: string;
  /** The token's id. */
  id: string;
  /** When it was last used on this node, RFC 3339. */
  last_used: string | null;
  /** Whether the filter also limits the events that the token may write. */
  limits_writes: boolean;
  /** The token's name. */
  name: string;
  /** The role that it grants. */
  role: RoleName;
  /** The secret. Only present in the response to its creation. */
  secret?: string;
  state: TokenState;
  /** Present if the scope may be wider or narrower than intended. */
  warning?: string;
  /** Classes that it may write. Earlier releases do not say. */
  writable?: string[];
};

/** Response of `GET /v1/tokens`. */
export type Tokens = {
  tokens: TokenStatus[];
};

/** What a page may have to fetch again. */
export type Topic = "incidents" | "silences" | "rules" | "dashboards" | "peers" | "accounts" | "privacy" | "documents";

export type TotpConfirmation = {
  code: string;
};

/** A secret for an authenticator app, which takes effect once a code confirms it. */
export type TotpOffer = {
  secret: string;
  /** The same secret as an `otpauth:` URI, for a QR code. */
  uri: string;
};

/** The attributes of spans, as TraceQL writes them. */
export type TraceAttributes = {
  attributes: string[];
  /** Why the list may be incomplete. */
  warnings: string[];
};

/** What sets the traces of a region apart from the other matches. */
export type TraceComparison = {
  /** The clearest differences, grouped by attribute, the most telling first. */
  differences: TraceDifference[];
  others: ComparedTraces;
  selected: ComparedTraces;
};

/** A value, and how many examined traces of each side have it in some span. */
export type TraceDifference = {
  attribute: string;
  /** The TraceQL that finds it, without braces. */
  condition: string;
  others: number;
  selected: number;
  value: string;
};

/** How long all matching traces of the time range took. */
export type TraceDurations = {
  /** From that of the fastest trace to that of the slowest, without gaps. */
  buckets: DurationBucket[];
  /** Present with `columns`. */
  heat_map?: TraceHeatMap;
  max_ns: number;
  p50_ns: number;
  p95_ns: number;
  p99_ns: number;
  traces: number;
};

/** All matching traces by start and duration. One that began before the time range counts at its start. */
export type TraceHeatMap = {
  /** How many of them have a failed span. */
  errors: number[][];
  /** The lower bound of the first bucket. */
  min_ns: number;
  /** The Unix time at which the first column begins. */
  start_ms: number;
  step_ms: number;
  /** For each column, the number of traces in each bucket. */
  traces: number[][];
};

/** One page of a trace. Everything but `spans` and `cursor` describes the whole trace. */
export type TraceResponse = {
  /** False if this node could not read all of its spans, or the members in `missing` may hold more. */
  complete: boolean;
  /** Fetches the next page. Null on the last. */
  cursor: string | null;
  duration_ns: number;
  error_count: number;
  missing: Missing[];
  /** The number of spans whose parent is not in the trace. */
  missing_parents: number;
  services: string[];
  span_count: number;
  /** Each span is followed by its descendants, also across pages. */
  spans: TraceSpan[];
  /** The earliest start of a span, RFC 3339. */
  start: string;
  trace_id: string;
  warnings: string[];
};

/** The first traces that match a TraceQL query, in the order of `sort`. */
export type TraceSearchResponse = {
  /** Present with `region`, if any trace matches the query. */
  comparison?: TraceComparison;
  /** False if spans may be missing; `warnings` says why. */
  complete: boolean;
  /** Absent without matches, and if only the newest were asked for, because that search reads no further than its limit. */
  durations?: TraceDurations;
  /** The limit ended the search, so further traces may match too. */
  more: boolean;
  traces: FoundTrace[];
  warnings: string[];
};

/** One operation within a trace. */
export type TraceSpan = {
  attributes: Record<string, unknown>;
  /** The number of its ancestors in the trace. */
  depth: number;
  duration_ns: number;
  events: SpanEvent[];
  /** `unspecified`, `internal`, `server`, `client`, `producer` or `consumer`. */
  kind: string;
  links: SpanLink[];
  name: string;
  /** The time since the start of the trace. */
  offset_ns: number;
  parent_missing: boolean;
  parent_span_id: string | null;
  resource: Record<string, unknown>;
  scope: SpanScope;
  service: string;
  span_id: string;
  /** RFC 3339. */
  start: string;
  /** `unset`, `ok` or `error`. */
  status: string;
  status_message: string;
};

/** The spans of a node, and the cache of their statistics. */
export type TraceStatus = {
  cache_bytes: number;
  cache_limit_bytes: number;
  /** An estimate of the limit at which a metric rule reads only new spans. */
  cache_needed_bytes: number;
  /** Stored spans, including copies. */
  spans: number;
};

/** The sorted values of an attribute of spans. */
export type TraceValues = {
  values: string[];
  /** Why the list may be incomplete. */
  warnings: string[];
};

/** A user. */
export type User = {
  /** Creation time, RFC 3339. */
  created: string;
  /** The e-mail address. */
  email: string;
  /** The full name. */
  full_name: string;
  /** The user's own role. */
  grant: Grant | null;
  /** Groups to which an administrator added the user. */
  groups: string[];
  /** Random id that identifies the user in logs. */
  id: string;
  /** The login name. Empty after erasure, like `full_name`, `email` and `provider`. */
  name: string;
  /** `local`, or the company's identity provider. */
  provider: string;
  state: UserState;
  /** Only in the response to a change that may have reached another person than was meant, or keeps pages from arriving. */
  warning?: string;
};

/** Request of `POST /v1/users`, which creates a local account. */
export type UserRequest = {
  /** Allowed classes, as for a token. */
  classes?: string[] | null;
  /** The e-mail address; may be empty. */
  email?: string;
  /** Filter, as for a token; stored in the control log permanently. */
  filter?: string;
  /** The full name; may be empty. */
  full_name?: string;
  /** Names of the groups to add the user to. */
  groups?: string[];
  /** The login name. */
  name?: string;
  /** `reader`, `writer`, `operator`, `admin` or `none`. */
  role?: "reader" | "writer" | "operator" | "admin" | "none" | null;
};

/** Whether a user can sign in. `unreadable`: This node cannot read the profile. */
export type UserState = "active" | "disabled" | "erased" | "unreadable";

/** Response of `GET /v1/users`. */
export type Users = {
  users: User[];
};

/** How many nodes may join with a ticket. */
export type Uses = number | "unlimited";

export type ValueCount = {
  hits: number;
  value: string;
};

/** Response of `/v1/values/{field}`. */
export type Values = {
  /** This node, and the members that it asked for events which it does not hold; absent if it answered alone. */
  answered_by?: string[];
  /** The queried state. Two nodes with the same `frontier` hold the same events; `arrival` is the local sequence number. A complete answer holds every event that a member had sealed by `time`, which is less than five seconds before the query. */
  as_of: AsOf;
  /** False if this node did not read something that it holds (`partial_reason` and `problems` say why), or if the members in `missing` may hold more. Entries of the kind `lost` name a recorded gap, and leave it true. */
  complete: boolean;
  /** Probable mistakes in the query; absent if there are none. */
  hints?: string[];
  missing: Missing[];
  more: boolean;
  partial_reason?: string;
  problem_count?: number;
  problems?: string[];
  stats?: QueryStats;
  values: ValueCount[];
};

/** `POST /v1/archive/verify` */
export type VerifyObject = {
  /** Object name, as listed by `GET /v1/archive?objects=true`. */
  object: string;
};

/** What to verify: the body of `POST /v1/audit/verify`. */
export type VerifyRequest = {
  /** Verify only this log, as `node.epoch`; empty for all logs and the local sequence. */
  log?: string;
  /** Attach to the running verification, or continue the last stopped one. */
  resume?: boolean;
};

/** `GET /v1/audit/verify`: the integrity status of the log. */
export type VerifyStatus = {
  /** Number of damaged items found since the process started, including by queries. */
  found: number;
  /** Number of items repaired since then. */
  healed: number;
  /** When the last full pass ended, RFC 3339. */
  last_whole: string | null;
  /** Known damage that is not repaired yet. */
  open: Damage[];
  /** The slow background scrub. */
  scrub: Walk;
  /** Duration of a full background scrub in seconds; 0 if disabled. */
  scrub_every_s: number;
  /** The most recently requested verification. */
  verify: Walk;
};

/** The progress of a pass over the log. */
export type Walk = {
  /** Number of bodies that are legitimately absent: dropped, retired or not replicated. */
  absent: number;
  /** Number of blocks checked. */
  blocks: number;
  /** Their uncompressed size in bytes. */
  bytes: number;
  /** Number of damaged items found. */
  damaged: number;
  /** The first damaged items, in the order found. */
  damages: Damage[];
  /** Number of blocks and local sequence entries checked. */
  done: number;
  /** Why it failed; empty when it did not. */
  error: string;
  /** Number of events that match what was signed. */
  events: number;
  /** When it ended, RFC 3339. */
  finished: string | null;
  /** The log that is verified next; empty for the local sequence. */
  log: string;
  /** The log that it is limited to; empty for all. */
  only: string;
  /** The next block or row. */
  seq: number;
  /** When it started, RFC 3339. */
  started: string | null;
  state: WalkState;
  /** Total number to check. */
  total: number;
};

/** The state of a pass over the log. `none`: There has been no pass. */
export type WalkState = "none" | "running" | "stopped" | "done" | "failed";

/** A member that confirmed a checkpoint. */
export type WitnessStatus = {
  /** Time of the confirmation by the witness's clock, RFC 3339. */
  at: string;
  /** The witness's name. */
  name: string;
  /** The witness's public key. */
  node: string;
};

/** Response of `GET /v1/workflows`. */
export type WorkflowList = {
  /** By descending priority. */
  workflows: WorkflowStatus[];
};

/** One run of a workflow. */
export type WorkflowRun = {
  /** The person or member that has started it. */
  by: string;
  ended: string | null;
  id: string;
  incident: string | null;
  labels: Record<string, string>;
  /** The name of the workflow. */
  name: string;
  /** Why it has failed or was cancelled; may be empty. */
  note: string;
  question: RunQuestion | null;
  started: string;
  state: RunState;
  /** Its steps, followed by reverts and follow-ups. Empty in lists. */
  steps: RunStep[];
  /** The title of the incident; empty without one, or after an erasure. */
  title: string;
  /** The id of the workflow. */
  workflow: string;
};

/** An active workflow, as this node sees it. */
export type WorkflowStatus = {
  id: string;
  last_run: WorkflowRun | null;
  name: string;
  priority: number;
  /** What keeps this node from running it or one of its steps. */
  problems: string[];
  /** When it runs, in words. */
  trigger: string;
};
