//! The interface between a node and its HTTP API: the [`Backend`] traits, and the request and response types.
//!
//! `vigil-runtime` implements the traits, `vigil-api` calls them, and the command line reads the same types from JSON.
//! Nothing here depends on an HTTP library.

mod absence;
mod access;
mod accounts;
mod actions;
mod alert_requests;
mod alerts;
mod assets;
mod assistant;
mod audited_queries;
mod backup;
mod checks;
mod class_name;
mod cluster;
mod cold_storage;
mod documents;
mod erasure;
mod escalation;
mod evidence;
mod explain;
mod failure;
mod fair_share;
mod fingerprint;
mod fleet;
mod forwarding;
mod health;
mod host;
mod id_prefix;
mod ingest;
mod join;
mod lake;
mod latency;
mod leaked_secrets;
pub mod limits;
mod logging;
mod member_roles;
mod membership;
mod metric_rules;
mod metrics;
mod models;
mod names;
mod node;
mod open_enum;
mod paging;
mod placement;
mod plugins;
mod promql;
mod public_url;
mod query;
mod rebuild;
mod replication;
mod report;
pub mod requester;
mod retention;
mod rules;
pub mod schedules;
mod scraping;
mod search;
mod secrets;
mod security;
mod series;
mod sought_names;
pub mod sparkline;
mod sso;
mod status;
pub mod status_pages;
mod stored_secrets;
pub mod subscriptions;
mod tail_mark;
mod tasks;
mod time;
mod tokens;
mod trace_search;
mod traces;
mod verify;
mod web;
mod workflows;

pub use absence::{Absence, Obstacle};
pub use access::{Access, READER_CLASSES};
pub use accounts::{
    AccountReport, AccountStore, GrantStatus, GroupRequest, GroupStatus, ListedSession, ProfileRequest, RoleRequest,
    SessionList, SessionStatus, SignedIn, UserRequest, UserState, UserStatus,
};
pub use actions::{
    ActionBackend, ActionCaller, ActionDecision, ActionFilter, ActionList, ActionOrder, ActionPreview, ActionRequest,
    ActionState, ActionStop, ActionView, Requester,
};
pub use alert_requests::{
    Decision, DecisionKind, DecisionOrder, DecisionRequest, IncidentFilter, SilenceOrder, SilenceRequest,
    bad_alert_request,
};
pub use alerts::{
    AlertBackend, AlertPhase, AnomalyChart, AnomalyWindow, CallbackRequest, CallbackResponse, CallbackService, Change,
    DeliveryStatus, DestinationStatus, EndReason, IncidentAlert, IncidentState, IncidentStatus, IncidentStory,
    MuteKind, MuteStatus, NotificationFailure, NotificationStatus, RiskPart, RiskReasons, RiskStatus, SilenceState,
    SilenceStatus, TimelineEntryStatus, TimelineEvent,
};
pub use assets::{
    ASSETS_FILE_BYTES_MAX, Asset, AssetBackend, AssetCriticality, AssetEdit, AssetFileError, AssetImport,
    AssetImportOrder, AssetKind, AssetList, AssetQuery, FoundAssets,
};
pub use assistant::{
    AskRequest, AssistantAnswer, AssistantQuery, AssistantStatus, ModelBackend, ModelPreview, ModelResponse,
};
pub use audited_queries::AuditedQueries;
pub use backup::{
    ArchiveImport, ArchiveSelection, BackupBackend, BackupDone, BackupGap, BackupProgress, BackupRequest, BackupSet,
    BackupSetTask, DeletedEvents, Imported, KnownErasure, MemberBackup, Pieces, Redundancy,
};
pub use checks::{
    CheckBackend, CheckList, CheckOutage, CheckSite, CheckState, CheckStatus, CheckTrial, CheckTrialRequest,
    HeartbeatUrl, HeartbeatUrlRequest,
};
pub use class_name::ClassName;
pub use cluster::{
    ClusterStatus, Coverage, Departure, ForkStatus, Handover, LogEnd, LogLag, LogState, Missing, MissingKind,
    PeerCause, PeerState, PeerStatus, Removed,
};
pub use cold_storage::{
    ArchiveEncryption, ColdStorage, EncryptArchive, ObjectStatus, TierReport, TierStatus, VerifyObject,
};
pub use documents::{
    Collection, DocumentBackend, DocumentDetails, DocumentDiff, DocumentEdit, DocumentImportRequest, DocumentKind,
    DocumentKinds, DocumentList, DocumentSaveRequest, DocumentSaved, DocumentSchema, DocumentState, DocumentStatus,
    DocumentSwitch, DocumentValidation, DocumentValidationRequest, DocumentVersion, DocumentVersionRequest,
    DocumentVersions, DocumentsSaved,
};
pub use erasure::{
    ErasureBackend, ErasureOrder, ErasureRequest, ErasureStarted, ErasureState, ErasureStatus, Found, FoundClass,
    FoundSeries, LateOrder, MemberErasure, MemberErasureState, OUT_OF_REACH, SeriesMatches,
};
pub use escalation::{
    EscalationBackend, LinkedIncidents, PolicyPreview, PolicyPreviewRequest, PreviewPage, PreviewStep,
};
pub use evidence::{CheckpointLog, CheckpointStatus, Evidence, WitnessStatus};
pub use explain::{ExplainRequest, ExplainedIncident, ExplanationQueue};
pub use failure::{ClusterFailure, FailureKind, fail};
pub use fair_share::{FairShare, Portion};
pub use fingerprint::fingerprint;
pub use fleet::{
    FleetBackend, FleetChange, FleetFile, FleetFileQuestion, FleetFileState, FleetFiles, FleetHealth, FleetNode,
    FleetNodeSettings, FleetPreview, FleetPreviewEvent, FleetPreviewReject, FleetPreviewRequest, FleetRetentionRequest,
    FleetRollout, FleetRolloutState, FleetSettingsState, FleetStatus,
};
pub use forwarding::{ForwarderList, ForwarderState, ForwarderStatus, ForwarderTest, ForwardingBackend};
pub use health::{BackupSchedule, CertificateStatus, ProblemStatus};
pub use host::{HostGap, HostStatus, SensorState};
pub use id_prefix::find_by_prefix;
pub use ingest::{IngestBackend, RetryBackend, SubmitOptions};
pub use join::{
    Invite, InviteRequest, InviteState, InviteStatus, JOIN_PASS_PREFIX, JoinOffer, JoinOfferRequest, JoinRequest,
    JoinState, JoinStatus, Uses, WAITING_TO_JOIN,
};
pub use lake::{LakeBackend, LakeGap, LakeStatus, LakeTable, OtherTable};
pub use latency::latency;
pub use leaked_secrets::{LeakedSecret, LeakedSecrets, LeakedTokenState, leaked_secrets};
pub use logging::{
    DRY_RUN_TARGET, LogLevel, LogLevelRequest, LogLevels, LogLines, LogModule, LogOverride, Logging, SLOW_QUERY_TARGET,
};
pub use member_roles::{
    MemberGrants, MemberRoleName, MemberRoleRequest, RequestedGrants, RestrictedStatus, restricted_member,
};
pub use membership::MembershipBackend;
pub use metric_rules::{
    MetricAlert, MetricAlertState, MetricRule, MetricRuleBackend, MetricRuleGroup, MetricRuleHealth, MetricRuleKind,
};
pub use metrics::{DurationHistogram, Labels, MetricValue, Metrics};
pub use models::{
    ModelActivationRequest, ModelChange, ModelComparison, ModelDisagreement, ModelList, ModelNode, ModelNodeState,
    ModelStatus, ModelUpload, ModelVersion, ScoringBackend,
};
pub use names::{ProfileName, RoleName, SeverityName};
pub use node::{Backend, Boxed, Unavailable};
pub use paging::{
    ContactList, ContactMethod, ContactSummary, Contacts, DrillContact, DrillStatus, PageCounts, PageReport,
    PagingBackend, Postmortem, QuietHours, RoutingProblem, RoutingStatus,
};
pub use placement::{
    AuthorPlacement, ClassPlacement, CopyState, HolderStatus, LossReport, LossRequest, LostEvents, MemberPlacement,
    PlacementBackend, PlacementRequest, PlacementStatus, Spread,
};
pub use plugins::{PluginList, PluginState, PluginStatus};
pub use promql::{Covered, PromqlBackend, PromqlFailure, SampleRefusal, SeriesLimits, SeriesRead};
pub use public_url::{InvalidPublicUrl, PublicUrl};
pub use query::{
    Neighbours, QueryAnswer, QueryFailure, QueryRequest, Sensitivity, TailBatch, TailOrder, TailReceiver, TailStep,
};
pub use rebuild::{RebuildRequest, RebuildStage, RebuildStatus};
pub use replication::ReplicationBackend;
pub use report::{Report, ReportBackend, ReportItem, ReportMeasure, ReportSection, RuleWithoutData};
pub use retention::{
    ClassRetention, DownsampleStatus, Expiring, HoldOrder, HoldRequest, HoldStatus, KeepStatus, Protected,
    RetentionBackend, RetentionStatus,
};
pub use rules::{
    RuleActivation, RuleBackend, RuleDetails, RuleEdit, RuleEnable, RuleFault, RuleList, RuleOutcome, RuleState,
    RuleStatus, RuleStored, RuleSwitch, RuleText, RuleVersion, RulesRequest, RulesStored, RulesSwitch,
};
pub use scraping::{ActiveTarget, DroppedTarget, ScrapeBackend, ScrapeStatus, TargetHealth, TargetList};
pub use search::{HolderCheck, SearchBackend};
pub use secrets::{
    ContainsSecret, Credentials, INVITATION_PREFIX, TOKEN_PREFIX, mask_secrets, scrub_secrets, token_candidates,
    token_hash,
};
pub use security::SecurityStatus;
pub use series::{SeriesBackend, SeriesStatus};
pub use sought_names::SoughtNames;
pub use sso::{SsoCheck, SsoMethod, SsoReport};
pub use status::{IndexStatus, IngestStatus, ModeCode, ResourceStatus, SourceStatus, Status, StorageStatus, SyncMode};
pub use stored_secrets::{SecretBackend, SecretChange, SecretList, SecretRequest, SecretStatus};
pub use tail_mark::{PendingMark, TailEntry, TailMark};
pub use tasks::{run_blocking, run_detached};
pub use time::{InvalidTime, read_time};
pub use tokens::{TokenBackend, TokenOrder, TokenRequest, TokenState, TokenStatus, scope_warning};
pub use trace_search::{
    ComparedTraces, DurationBucket, FoundService, FoundSpan, FoundTrace, TraceComparison, TraceDifference,
    TraceDurations, TraceHeatMap, TraceSearchResponse,
};
pub use traces::{
    CallStatistics, OperationStatistics, ServiceEdge, ServiceMap, ServiceStatistics, SpanAttributes, SpanEvent,
    SpanLink, SpanScope, TraceBackend, TraceResponse, TraceSpan, TraceStatus,
};
pub use verify::{DamageStatus, VerifyBackend, VerifyRequest, VerifyStatus, WalkState, WalkStatus};
pub use web::{
    BacktestIncident, BacktestOrder, BacktestResult, Provenance, ReplicaState, ReplicaStatus, ScrubFinding,
    ScrubRequest, ScrubTest, ScrubbedText, Topic, Watcher, WebBackend,
};
pub use workflows::{
    ConditionVerdict, DryRun, DryRunRequest, RunAnswer, RunFilter, RunList, RunOrder, RunQuestion, RunRequest,
    RunState, RunStep, StepState, WorkflowBackend, WorkflowList, WorkflowRun, WorkflowStatus,
};
