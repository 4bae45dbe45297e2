//! The audit events by which members tell each other what they have mailed. They hold ids, and no address.

use vigil_crdt::StoreError;
use vigil_model::{Class, RecordBuilder, Records, Value};
use vigil_node::Refusal;
use vigil_status_page::limits::MAIL_LIFE_MS;
use vigil_status_page::mail::{Outbox, Record};

use super::StatusPages;
use crate::base::audit_log::{AuditLog, Followed};
use crate::base::clock;
use crate::base::subsystem::Foundation;

const ACTION: &str = "status_page.mail";
const PAGE: &str = "status_page.id";
const SENT: &str = "status_page.sent";
const REFUSED: &str = "status_page.refused";

pub(super) struct MailLog {
    log: AuditLog,
    outbox: Outbox,
}

impl MailLog {
    pub(super) fn new(foundation: &Foundation) -> MailLog {
        // A record must outlive the mail that it settles, also on a clock that differs.
        let log = AuditLog::new(foundation, ACTION, 2 * MAIL_LIFE_MS);
        MailLog { log, outbox: Outbox::default() }
    }
}

impl StatusPages {
    /// Brings the outbox up to date with the log, and hands it to `work`.
    pub(super) fn with_outbox<T>(&self, work: impl FnOnce(&Outbox) -> T) -> Result<T, StoreError> {
        tokio::task::block_in_place(|| {
            let MailLog { log, outbox } = &mut *self.mail_log.lock();
            let me = self.rows.members.me();
            log.follow(&mut |followed| match followed {
                Followed::Reset => *outbox = Outbox::default(),
                Followed::Record(id, event) => {
                    let text = |name| event.get(name).and_then(|value| value.as_str()).unwrap_or_default();
                    let ids = |name| text(name).split_whitespace().map(str::to_owned).collect();
                    let record = Record { page: text(PAGE).to_owned(), sent: ids(SENT), refused: ids(REFUSED) };
                    outbox.apply(&record, id.log.node, event.time(), me, clock::now());
                }
            })?;
            Ok(work(outbox))
        })
    }

    /// Resolves once the record is durable, and [`StatusPages::with_outbox`] sees it.
    pub(super) async fn append(&self, record: &Record) -> Result<(), Refusal> {
        let mut fields = RecordBuilder::new();
        fields.push("event.action", Value::Str(ACTION));
        fields.push(PAGE, Value::Str(&record.page));
        for (name, ids) in [(SENT, &record.sent), (REFUSED, &record.refused)] {
            if !ids.is_empty() {
                fields.push(name, Value::Str(&ids.join(" ")));
            }
        }
        let mut records = Records::new();
        records.push(&mut fields, clock::now(), false).expect("the ids of one batch are within every limit");
        let receipt = self.admin.append_patiently(Class::Audit, records).await?;
        self.shared.wait_until_durable(receipt.local_seq).await;
        Ok(())
    }
}
