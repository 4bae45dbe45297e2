//! The DNS probe: asks one server, and judges its records.

use hickory_proto::op::ResponseCode;
use hickory_proto::rr::RecordType;
use vigil_uptime::Dns;

use super::{Attempt, ProbeError, first_success};
use crate::base::dns::{DnsError, DnsQuestion};

impl Attempt<'_> {
    pub(super) async fn ask(&mut self, dns: &Dns) -> Result<(), ProbeError> {
        let record_type: RecordType = dns.record.parse().map_err(invalid)?;
        let question = DnsQuestion::new(&dns.name, record_type).map_err(probe_error)?;

        let servers = self.resolve(&dns.server.host, dns.server.port).await?;
        let question = &question;
        let attempts = servers.into_iter().map(|server| async move {
            let answer = question.ask(server).await.map_err(probe_error)?;
            let code = answer.metadata.response_code;
            if code != ResponseCode::NoError {
                return Err(ProbeError::Wrong(format!("the server answers: {code}")));
            }
            let records = answer.answers.iter().filter(|record| record.record_type() == record_type);
            let values: Vec<String> = records.map(|record| record.data.to_string()).collect();
            dns.judge(&values).map_err(ProbeError::Wrong)?;
            Ok(answer.answers.len())
        });
        let records = first_success(attempts.collect()).await?;
        self.note("probe_dns_answer_rrs", records as f64);
        Ok(())
    }
}

fn invalid(error: impl std::fmt::Display) -> ProbeError {
    ProbeError::Request(error.to_string())
}

fn probe_error(error: DnsError) -> ProbeError {
    match error {
        DnsError::Question(reason) => ProbeError::Request(reason),
        DnsError::Socket(cause) => ProbeError::Socket(cause),
        DnsError::Connect(cause) => ProbeError::Connect(cause),
        DnsError::Exchange(cause) => ProbeError::Exchange(cause),
        DnsError::Malformed => ProbeError::Wrong(error.to_string()),
    }
}
