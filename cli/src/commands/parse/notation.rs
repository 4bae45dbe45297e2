//! The options of `vigil ingest` and `vigil parse` that say how a file writes its times and letters.

use clap::Args;
use vigil_client::{Exit, Failure};
use vigil_ingest::{DateOrder, Dates, DecoderConfig};

#[derive(Debug, Default, Args)]
pub(in crate::commands) struct NotationArgs {
    /// Time zone for times without one, such as Europe/Berlin [default: the source's, else UTC]
    #[arg(long, value_name = "ZONE")]
    zone: Option<String>,
    /// How to read 05/12/26: day-first, month-first or year-first [default: the source's, else detected]
    #[arg(long, value_name = "ORDER")]
    date_order: Option<DateOrder>,
    /// Encoding of the text, such as windows-1251, shift_jis or gbk [default: the source's, else UTF-8]
    #[arg(long, value_name = "NAME")]
    encoding: Option<String>,
}

impl NotationArgs {
    /// Overrides the settings of a source with the options that are given.
    pub(super) fn apply(&self, mut decoder_config: DecoderConfig) -> Result<DecoderConfig, Failure> {
        if let Some(name) = &self.zone {
            decoder_config.zone = vigil_ingest::read_zone(name).map_err(usage)?;
        }
        if let Some(order) = self.date_order {
            decoder_config.dates = Dates::Stated(order);
        }
        if let Some(name) = &self.encoding {
            decoder_config.encoding = Some(vigil_ingest::read_encoding(name).map_err(usage)?);
        }
        Ok(decoder_config)
    }
}

fn usage(why: impl ToString) -> Failure {
    Failure::new(Exit::Usage, why.to_string())
}
