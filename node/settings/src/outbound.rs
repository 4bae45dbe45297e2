//! Parses the section `outbound`. What it leaves unset comes from `HTTPS_PROXY` and `NO_PROXY`.

use std::collections::BTreeMap;
use std::path::Path;

use vigil_client::Outbound;
use vigil_model::tree::Options;

use crate::problem::{Origin, Problem};
use crate::sections::{OUTBOUND, Section, Sections};

pub(super) fn read(sections: &Sections, variables: &BTreeMap<String, String>) -> (Outbound, Vec<Problem>) {
    let (mut outbound, mut problems) = from_variables(variables);
    let Some(Section { file, node }) = sections.get(OUTBOUND) else { return (outbound, problems) };
    let mut faults = Vec::new();
    let mut options = Options::of(node, OUTBOUND, &mut faults);
    if let Some(proxy) = options.read("proxy", |text| if text == "none" { Ok(None) } else { text.parse().map(Some) }) {
        outbound.proxy = proxy;
        outbound.proxies_plain_http = true;
        // The variable no longer matters.
        problems.clear();
    }
    let exceptions = options.texts("no_proxy");
    if !exceptions.is_empty() {
        outbound.no_proxy = exceptions.into_iter().flat_map(|(_, list)| entries(list)).collect();
    }
    if let Some((at, path)) = options.text("ca") {
        outbound.ca = Some(Path::new(file).parent().unwrap_or(Path::new("")).join(path));
        if let Err(why) = outbound.trust().client_config(None) {
            options.fault(at, format_args!("`ca`: {}", why.message));
        }
    }
    options.finish();
    problems.extend(faults.into_iter().map(|it| Problem::error(Origin::File(file.clone(), it.at), it.message)));
    (outbound, problems)
}

fn from_variables(variables: &BTreeMap<String, String>) -> (Outbound, Vec<Problem>) {
    let first_of = |names: [&str; 2]| {
        names.into_iter().filter_map(|name| variables.get_key_value(name)).find(|(_, value)| !value.is_empty())
    };
    let mut outbound = Outbound::default();
    let mut problems = Vec::new();
    if let Some((name, value)) = first_of(["HTTPS_PROXY", "https_proxy"]) {
        match value.parse() {
            Ok(proxy) => outbound.proxy = Some(proxy),
            // No error: the variable may be meant for other programs.
            Err(why) => problems.push(Problem::warning(Origin::Variable(name.clone()), format!("is ignored: {why}"))),
        }
    }
    if let Some((_, list)) = first_of(["NO_PROXY", "no_proxy"]) {
        outbound.no_proxy = entries(list).collect();
    }
    (outbound, problems)
}

fn entries(list: &str) -> impl Iterator<Item = String> {
    list.split([',', ' ']).filter(|entry| !entry.is_empty()).map(str::to_owned)
}
