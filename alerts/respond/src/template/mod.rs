//! Renders the title and text of a notification, with the default wording or an operator's template.

mod bounds;
mod context;
mod defaults;
mod meter;
mod rewrite;
mod tokens;

use std::fmt;
use std::panic::{AssertUnwindSafe, catch_unwind};

use minijinja::Environment;
use vigil_model::tree::Options;

pub use self::bounds::Excess;
pub use self::context::of as variables;
pub use self::rewrite::metered;
use crate::Notice;
use crate::channel::text::{clip, one_line, plain};
use crate::limits::{NOTICE_TEXT_CHARACTERS_MAX, NOTICE_TITLE_CHARACTERS_MAX, TEMPLATE_FUEL};

/// A rendered notification as plain text. Each channel adds its own markup and escapes the content.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct RenderedText {
    /// A single line.
    pub(crate) title: String,
    /// Any number of lines; may be empty.
    pub(crate) text: String,
}

/// The templates of one receiver.
#[derive(Default)]
pub(crate) struct Templates {
    /// Holds a template for each part that overrides the default.
    environment: Option<Environment<'static>>,
}

impl Templates {
    /// Parses a receiver's `title` and `text` keys.
    pub(crate) fn read(options: &mut Options<'_, '_>) -> Templates {
        let mut environment = environment();
        let mut any = false;
        for part in ["title", "text"] {
            let Some((at, source)) = options.text(part) else { continue };
            any = true;
            if let Err(why) = add(&mut environment, part, source) {
                options.fault(at, format_args!("`{part}`: {why}"));
            }
        }
        Templates { environment: any.then_some(environment) }
    }

    /// Renders a notification. If a template fails, uses the default wording and appends the error.
    pub(crate) fn render(&self, notice: &Notice) -> RenderedText {
        if notice.is_verbatim {
            let title = clip(&notice.title, NOTICE_TITLE_CHARACTERS_MAX);
            return RenderedText { title, text: notice.description.trim().to_owned() };
        }
        if notice.is_bundle {
            // A template describes one group, and would hide the others.
            return RenderedText {
                title: clip(&defaults::title(notice), NOTICE_TITLE_CHARACTERS_MAX),
                text: clip(&defaults::bundle(notice), NOTICE_TEXT_CHARACTERS_MAX),
            };
        }
        let title = self.part("title", notice);
        let text = self.part("text", notice);
        let mut message = RenderedText {
            title: clip(one_line(title.content.trim()).trim(), NOTICE_TITLE_CHARACTERS_MAX),
            text: clip(plain(text.content.trim()).trim(), NOTICE_TEXT_CHARACTERS_MAX),
        };
        for failure in [title.failure, text.failure].into_iter().flatten() {
            message.text = format!("{}\n\n{failure}", message.text).trim_start().to_owned();
        }
        message
    }

    fn part(&self, part: &'static str, notice: &Notice) -> Part {
        let template = self.environment.as_ref().and_then(|environment| environment.get_template(part).ok());
        let rendered = template.map(|template| contain_panic(|| template.render(context::of(notice))));
        let usual = || if part == "title" { defaults::title(notice) } else { defaults::text(notice) };
        match rendered {
            Some(Ok(content)) if !content.trim().is_empty() || part == "text" => Part { content, failure: None },
            Some(Ok(_)) => Part { content: usual(), failure: Some(failure(part, "it is empty")) },
            Some(Err(error)) => Part { content: usual(), failure: Some(failure(part, &describe(&error))) },
            None => Part { content: usual(), failure: None },
        }
    }
}

struct Part {
    content: String,
    failure: Option<String>,
}

fn failure(part: &str, why: &str) -> String {
    format!("(This is the default text: the template `{part}` of this receiver failed: {})", clip(&one_line(why), 300))
}

/// Creates an environment without file access and with a fuel limit, which holds only for a [`metered`] source.
pub fn environment() -> Environment<'static> {
    let mut environment = Environment::new();
    environment.set_auto_escape_callback(|_| minijinja::AutoEscape::None);
    environment.set_fuel(Some(TEMPLATE_FUEL));
    // A namespace can be made to contain itself.
    environment.remove_global("namespace");
    // It writes out all variables without metering.
    environment.remove_global("debug");
    meter::add_filters(&mut environment);
    environment
}

/// Turns a panic of the library, as for `loop.cycle()` without arguments, into an error of the template.
pub fn contain_panic(render: impl FnOnce() -> Result<String, minijinja::Error>) -> Result<String, minijinja::Error> {
    catch_unwind(AssertUnwindSafe(render)).unwrap_or_else(|_| Err(minijinja::ErrorKind::InvalidOperation.into()))
}

/// Why a template is refused.
#[derive(Debug, thiserror::Error)]
pub enum TemplateError {
    #[error("{}", describe(.0))]
    Invalid(#[from] minijinja::Error),
    #[error(transparent)]
    Excess(#[from] Excess),
    #[error("there is no `{name}`; {hint}")]
    UnknownVariable { name: String, hint: String },
}

/// Adds a template after checking that it parses, uses only known variables and renders a sample.
fn add(environment: &mut Environment<'static>, part: &'static str, source: &str) -> Result<(), TemplateError> {
    check(source, &[])?;
    environment.add_template_owned(part, metered(source)?)?;
    contain_panic(|| environment.get_template(part)?.render(context::sample()))?;
    Ok(())
}

/// Checks that a template is within the limits, parses, and uses only the variables of a notification and `others`. No
/// template may reach an [`environment`] without this.
pub fn check(source: &str, others: &[&'static str]) -> Result<(), TemplateError> {
    bounds::check(source)?;
    let source = metered(source)?;
    let environment = environment();
    let template = environment.template_from_str(&source)?;
    let known = [&context::NAMES, others].concat();
    let unknown = template.undeclared_variables(false).into_iter().filter(|name| !known.contains(&&**name));
    let Some(name) = unknown.filter(|name| name != "range" && name != "dict").min() else { return Ok(()) };
    let near = vigil_model::nearest(&name, known.iter().copied());
    let hint =
        near.map_or_else(|| format!("there are: {}", known.join(", ")), |near| format!("did you mean `{near}`?"));
    Err(TemplateError::UnknownVariable { name, hint })
}

fn describe(error: &minijinja::Error) -> String {
    let message = error.detail().map_or_else(|| error.kind().to_string(), str::to_owned);
    error.line().map_or_else(|| message.clone(), |line| format!("line {line}: {message}"))
}

impl fmt::Debug for Templates {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(if self.environment.is_some() { "custom templates" } else { "default templates" })
    }
}

#[cfg(test)]
mod tests {
    use expect_test::expect;
    use vigil_model::tree::Options;

    use super::*;
    use crate::channel::testing::{hostile, notice, tree};

    fn read(settings: &str) -> (Templates, String) {
        let mut faults = Vec::new();
        let node = tree(settings);
        let mut options = Options::of(&node, "receiver", &mut faults);
        let templates = Templates::read(&mut options);
        (templates, faults.iter().map(|fault| format!("{fault}\n")).collect())
    }

    fn shown(templates: &Templates, notice: &Notice) -> String {
        let message = templates.render(notice);
        format!("{}\n---\n{}\n", message.title, message.text)
    }

    #[test]
    fn own_text() {
        let (templates, faults) = read(
            "title: '{{ severity|upper }} on {{ labels[\"host.name\"] }}: {{ title }}'\n\
             text: |\n  {% for name, value in labels|items %}{{ name }} is {{ value }}\n  {% endfor %}\n  {{ incidents|length }} incidents since {{ from }}",
        );
        assert_eq!(faults, "");
        expect![[r#"
            HIGH on web-1: Brute force against ssh
            ---
            host.name is web-1
            source.ip is 203.0.113.7

            1 incidents since 2026-01-31T10:02:10.5Z
        "#]]
        .assert_eq(&shown(&templates, &notice()));
    }

    #[test]
    fn errors_are_reported_when_settings_are_read() {
        let texts = ["{{ titel }}", "{{ title|uper }}", "{% if %}", "{{ nothing.at.all }}", "{% include 'x' %}"];
        let faults: String = texts.iter().map(|text| read(&format!("title: \"{text}\"")).1).collect();
        expect![[r#"
            1:8: receiver: `title`: there is no `titel`; did you mean `title`?
            1:8: receiver: `title`: line 1: filter uper is unknown
            1:8: receiver: `title`: line 1: unexpected end of block
            1:8: receiver: `title`: there is no `nothing`; there are: id, thread, incidents, status, severity, title, rule, description, labels, from, to, count, evidence, acknowledged_by, unheard, url, repeat, runbook, acknowledge_url, assets, reason, line
            1:8: receiver: `title`: line 1: unknown statement include
        "#]].assert_eq(&faults);
    }

    #[test]
    fn a_failing_template_falls_back_to_the_default() {
        let (templates, faults) = read(
            "text: \"{{ labels['src.ip'].x }}\"\ntitle: \"{% if repeat == 0 %}{% endif %}{% if repeat > 5 %}x{% endif %}\"",
        );
        expect![[r#"
            1:7: receiver: `text`: line 1: undefined value
        "#]]
        .assert_eq(&faults);
        expect![[r#"
            [HIGH] Brute force against ssh
            ---
            host.name: web-1
            source.ip: 203.0.113.7

            12 events, 2026-01-31 10:02:10 to 10:04:00 UTC

            Many failed logins from one address.
            See whether one succeeded.

            (This is the default text: the template `title` of this receiver failed: it is empty)

            (This is the default text: the template `text` of this receiver failed: line 1: undefined value)
        "#]]
        .assert_eq(&shown(&templates, &notice()));
    }

    #[test]
    fn templates_are_limited_in_time_and_memory() {
        for text in
            ["{% for a in range(9999) %}{% for b in range(9999) %}x{% endfor %}{% endfor %}", "{{ 'x' * 999999999 }}"]
        {
            let (templates, faults) = read(&format!("text: \"{text}\""));
            assert!(faults.contains("fuel"), "{faults}");
            assert!(templates.render(&notice()).text.contains("default text"));
        }
    }

    #[test]
    fn hostile_values_stay_one_title_and_short() {
        let message = Templates::default().render(&hostile());
        assert!(!message.title.contains('\n'));
        assert!(message.title.chars().count() <= NOTICE_TITLE_CHARACTERS_MAX);
        assert!(message.text.chars().count() <= NOTICE_TEXT_CHARACTERS_MAX);
    }

    #[test]
    fn a_panic_of_the_library_is_an_error_of_the_template() {
        let (templates, faults) = read("text: '{% for a in [0] %}{{ loop.cycle() }}{% endfor %}'");
        assert!(faults.contains("invalid operation"), "{faults}");
        assert!(templates.render(&notice()).text.contains("default text"));
    }
}
