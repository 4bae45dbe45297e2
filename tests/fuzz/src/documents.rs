//! What people write or import: rules, templates, documents, settings, calendars and tables.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde_json::json;
use vigil_detect::{EachRule, RuleSet, Scratch};
use vigil_documents::{from_yaml, kinds, to_yaml};
use vigil_ingest::{Batch, Decoder, DecoderConfig, Files, Pipeline, StageContext};
use vigil_metrics::rules::{AlertTracker, Doubts, Evaluation, read_file};
use vigil_model::tree::{Content, Node};
use vigil_model::zone::Zone;
use vigil_model::{Cause, Class, EventId, Ticket, Timestamp, units};
use vigil_oncall::import::{Options, import};
use vigil_promql::{LabelSet, Series, Value};
use vigil_respond::routing::{Part, Routing};
use vigil_respond::template::{self, TemplateError};

use crate::{NOW, queries, sample_records};

/// Rules match the same events together as one by one.
pub(crate) fn rules(text: &str) {
    let (rules, _) = vigil_detect::read("rules.yaml", text);
    if rules.is_empty() {
        return;
    }
    let one_by_one = EachRule::new(&rules);
    let together = RuleSet::new(rules);
    for record in sample_records().iter().flatten() {
        assert_eq!(together.matches(&record, &mut Scratch::default()), one_by_one.matches(&record));
    }
}

/// Renders a template in Go's syntax, in LogQL and as the annotation of a metric rule.
pub(crate) fn go_template(text: &str) {
    queries::logql(&format!("{{app=\"shop\"}} | line_format `{text}`"));

    let rule = json!({"alert": "A", "expr": "up", "annotations": {"summary": text}});
    let (documents, _) = vigil_yaml::read_all(&json!({"groups": [{"name": "g", "rules": [rule]}]}).to_string());
    let evaluation = Evaluation {
        at_hand: None,
        missing_members: None,
        instant: 0,
        results: &[Series { labels: LabelSet::default(), samples: vec![(0, Value::Float(1.5))] }],
        doubts: &Doubts::default(),
        observations: &BTreeMap::new(),
        reported: &BTreeMap::new(),
        restored: &BTreeMap::new(),
        may_lack_series: false,
        suspect: &BTreeSet::new(),
    };
    for rule in read_file("rules.yaml", &documents, 0).groups.iter().flat_map(|group| &group.rules) {
        let alerting = rule.alerting.as_ref().expect("it is an alerting rule");
        let _ = AlertTracker::default().advance(rule, alerting, &evaluation);
    }
}

/// Metering stops a template or leaves its text as it is, and refuses no syntax that the library accepts.
pub(crate) fn jinja_template(text: &str) {
    let variables = "{% set n = 3 %}{% set s = 'a b' %}{% set l = [3, 1, 2] %}{% set m = {'a': l, 'b': none} %}";
    let source = [variables, text].concat();
    let environment = template::environment();
    match template::check(&source, &[]) {
        Err(TemplateError::Excess(_)) => return,
        // The library would compute a repetition while it compiles.
        Err(TemplateError::Invalid(_)) if text.contains('*') => return,
        Err(TemplateError::Invalid(error)) => {
            return assert!(environment.template_from_str(&source).is_err(), "{error}");
        }
        Ok(()) | Err(TemplateError::UnknownVariable { .. }) => {}
    }
    let render = |source: &str| template::contain_panic(|| environment.render_str(source, ()));
    if let Ok(metered) = render(&template::metered(&source).expect("it was checked"))
        && let Ok(plain) = render(&source)
        // Metering turns a lazy value into a list.
        && !plain.contains("<iterator>")
    {
        assert_eq!(metered, plain);
    }
}

/// YAML survives a round trip, and is then read as every kind of document that has a schema.
pub(crate) fn document(text: &str) {
    let Ok(content) = from_yaml(text) else { return };
    let written = to_yaml(&content);
    assert_eq!(from_yaml(&written).ok().as_ref(), Some(&content), "{written}");
    for kind in kinds::ALL {
        let Ok(stored) = kind.text_to_store(&content) else { continue };
        let _ = kind.check_usable(&stored);
    }
}

/// The documents that are stored as text, and parsed by those who use them.
pub(crate) fn workflows_and_routing(text: &str) {
    if vigil_yaml::read(text).0.is_none_or(|node| !matches!(node.content, Content::Map(_))) {
        return;
    }
    let _ = vigil_workflows::Workflow::parse(text);
    let _ = vigil_fleet::Document::read(text);
    for part in [Part::Receiver, Part::Route] {
        let _ = Routing::default().check(part, "a", text, NOW);
    }
}

/// iCalendar, and the exports of other on-call services.
pub(crate) fn calendar(text: &str) {
    let options = Options { zone: Some(Zone::utc()), ..Options::default() };
    let Ok(imported) = import(&[text], &options) else { return };
    for shift in imported.schedule.shifts(NOW..NOW.plus_millis(7 * 86_400_000)) {
        assert!(shift.from < shift.to);
    }
}

/// The tables of assets and of the stage `lookup`, which share the reader of CSV.
pub(crate) fn table(bytes: &[u8]) {
    let _ = vigil_assets::table::read(bytes, None);
    run_stage("lookup: {file: f, key: ip, column: name, add: [team], match: cidr}", bytes);
}

pub(crate) fn threat_list(bytes: &[u8]) {
    run_stage("threat: {lists: f, fields: [ip, message]}", bytes);
}

pub(crate) fn geoip(bytes: &[u8]) {
    run_stage("geoip: {file: f, field: ip}", bytes);
}

/// The settings of sources, formats and stages, with their grok patterns and forms of time.
pub(crate) fn ingest_settings(text: &str) {
    let _ = vigil_ingest::check_time_format(text);
    let (Some(Node { content: Content::Map(entries), .. }), _) = vigil_yaml::read(text) else { return };
    let section = |name: &str| entries.iter().find(|entry| entry.key == name).map(|entry| &entry.value);
    if ["formats", "sources", "pipeline"].into_iter().all(|name| section(name).is_none()) {
        return;
    }
    let mut context = StageContext::bare();
    context.formats = vigil_ingest::read_formats(section("formats"), &mut context.faults);
    let sources = vigil_ingest::read_sources(section("sources"), section("pipeline"), &mut context);
    if context.faults.is_empty() {
        sources.all().take(2).for_each(|source| decode_sample(source.decoder_config.clone()));
    }
}

/// Every path has this content.
struct OneFile<'a>(&'a [u8]);

impl Files for OneFile<'_> {
    fn read(&self, _: &str) -> Result<Arc<Vec<u8>>, Cause> {
        Ok(Arc::new(self.0.to_vec()))
    }
}

fn run_stage(stage: &str, file: &[u8]) {
    // Building a scrubber would take a hundred times as long as the rest.
    let node = vigil_yaml::read(&format!("- {stage}\n- scrub: off")).0.expect("it is YAML");
    let mut context = StageContext { files: &OneFile(file), ..StageContext::bare() };
    let pipeline = Arc::new(Pipeline::read(&node, &mut context));
    if context.faults.is_empty() {
        decode_sample(DecoderConfig { pipeline, ..DecoderConfig::default() });
    }
}

fn decode_sample(config: DecoderConfig) {
    let mut decoder = Decoder::new(config);
    let mut batch = Batch::new(Class::Logs);
    decoder.feed(br#"{"ip": "192.0.2.1", "message": "GET https://example.org/a 200"}"#, NOW, &mut batch);
    decoder.finish(NOW, &mut batch);
}

/// Times, durations, sizes, ids, networks, matchers and cursors.
pub(crate) fn value(text: &str) {
    let _ = units::parse_size(text);
    let _ = units::parse_duration(text);
    let _ = Zone::utc().parse_end(text, NOW, NOW);
    let _ = Zone::utc().moment(text);
    let _ = text.parse::<Timestamp>();
    let _ = text.parse::<EventId>();
    let _ = text.parse::<Ticket>();
    let _ = text.parse::<vigil_net::Network>();
    let _ = text.parse::<vigil_respond::LabelMatcher>();
    let _ = vigil_query::read_time(text);
    let _ = vigil_index::Cursor::parse(text);
}
